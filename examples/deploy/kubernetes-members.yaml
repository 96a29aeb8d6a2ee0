# Members take locks and do not vote. Their number may change at any time.
# They need the ConfigMap and the Secret of kubernetes-voters.yaml.
# An update may restart any number of members at once.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing-members
spec:
  replicas: 2
  selector:
    matchLabels: { app: billing, role: member }
  template:
    metadata:
      labels: { app: billing, role: member }
    spec:
      terminationGracePeriodSeconds: 30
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
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          resources: # a starved peer misses its lease
            requests: { cpu: 250m, memory: 256Mi }
          livenessProbe:
            httpGet: { path: /livez, port: 3000 }
            terminationGracePeriodSeconds: 1 # a hung process cannot handle SIGTERM
          readinessProbe: # a rollout waits for the peer, and the Service outlasts a lost quorum
            httpGet: { path: /joined, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests still arrive while the pod is removed from the Service
              sleep: { seconds: 5 }
