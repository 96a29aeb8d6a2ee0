# Any number of identical pods, which find each other through the API of Kubernetes.
# They need the Secret `billing`, with the key LOCKMESH_SECRET.
#
# - Each peer lists the matching pods of its own namespace. Leave the token of the service account
#   mounted. Without the token or the Role, a new pod logs why and stays unready, so a rollout
#   stops.
# - The Role shows a pod the plain `env` values of the other pods. Keep secrets in a Secret.
# - The selector in LOCKMESH_DISCOVER must match every running instance, or two meshes can form.
#   A rollout may add terms to it, or remove terms. Any other change of it needs a full stop.
# - A `postStart` hook must not wait for the peer, because the hook delays the pod's `podIP`.
#
# To move from or to a DNS name, see kubernetes-dns.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: billing
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: billing-peers
rules:
  - { apiGroups: [''], resources: [pods], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: billing-peers
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: billing-peers }
subjects:
  - { kind: ServiceAccount, name: billing }
---
apiVersion: v1
kind: Service
metadata:
  name: billing
spec:
  selector: { app: billing }
  ports:
    - { name: http, port: 80, targetPort: 3000 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 3
  selector:
    matchLabels: { app: billing }
  template:
    metadata:
      labels: { app: billing }
    spec:
      serviceAccountName: billing
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints: # the failure of one node then takes only one voter
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing }
          matchLabelKeys: [pod-template-hash] # an update spreads its new pods, too
      containers:
        - name: billing
          image: billing:1 # your image
          ports:
            - { name: peers, containerPort: 7400 }
          envFrom:
            - secretRef: { name: billing }
          env:
            - { name: LOCKMESH_DISCOVER, value: 'kubernetes:app=billing:7400' }
          livenessProbe:
            httpGet: { path: /livez, port: 3000 }
          readinessProbe:
            httpGet: { path: /readyz, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests still arrive while the pod is removed from the Service
              exec: { command: [sleep, '5'] }
