# Any number of identical pods, which find each other by a DNS name, without rights in the API.
# They need the Secret `billing`, with the key LOCKMESH_SECRET.
apiVersion: v1
kind: Service
metadata:
  name: billing-peers
spec:
  clusterIP: None # the name lists the address of each pod
  publishNotReadyAddresses: true # also while the pod starts, fails or stops
  selector: { app: billing } # the pods of all versions
  ports:
    - { name: peers, port: 7400 }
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
            - { name: LOCKMESH_DISCOVER, value: 'billing-peers:7400' }
          livenessProbe:
            httpGet: { path: /livez, port: 3000 }
          readinessProbe:
            httpGet: { path: /readyz, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests still arrive while the pod is removed from the Service
              exec: { command: [sleep, '5'] }
