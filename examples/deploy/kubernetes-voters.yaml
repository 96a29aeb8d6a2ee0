# Three voters. They need the Secret `billing`, with the key LOCKMESH_SECRET.
apiVersion: v1
kind: ConfigMap
metadata:
  name: billing
data:
  LOCKMESH_MEMBERS: 'true' # 'false' if you do not use kubernetes-members.yaml
  LOCKMESH_STATEFULSET_NAME: billing
  LOCKMESH_STATEFULSET_SERVICE: billing-peers
  LOCKMESH_STATEFULSET_SIZE: '3' # to change it, follow docs/change-options.md
  LOCKMESH_STATEFULSET_PORT: '7400'
---
apiVersion: v1
kind: Service
metadata:
  name: billing-peers
spec:
  clusterIP: None # each voter gets its own DNS name
  publishNotReadyAddresses: true # the voters find each other before they are ready
  selector: { app: billing, role: voter }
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
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: billing
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: billing, role: voter }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: billing
spec:
  podManagementPolicy: Parallel # all pods start at once; update only while all are ready
  serviceName: billing-peers
  replicas: 3
  selector:
    matchLabels: { app: billing, role: voter }
  template:
    metadata:
      labels: { app: billing, role: voter }
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        fsGroup: 1000 # the user node may write to the volume
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing, role: voter }
      containers:
        - name: billing
          image: billing:1 # your image
          envFrom:
            - configMapRef: { name: billing }
            - secretRef: { name: billing }
          env:
            - name: LOCKMESH_ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: LOCKMESH_STATE_FILE, value: /var/lib/billing/state }
          volumeMounts:
            - { name: state, mountPath: /var/lib/billing }
          livenessProbe:
            httpGet: { path: /livez, port: 3000 }
          readinessProbe:
            httpGet: { path: /readyz, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests still arrive while the pod is removed from the Service
              exec: { command: [sleep, '5'] }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
