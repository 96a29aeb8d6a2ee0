# Runs members, which acquire locks but do not vote. You can scale them at any time, and an update
# can restart any number of them at the same time.
# Requires the same ConfigMap and Secret as kubernetes-voters.yaml.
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
          resources: # a peer that is starved of resources cannot renew its lease in time
            requests: { cpu: 250m, memory: 256Mi }
          livenessProbe:
            httpGet: { path: /livez, port: 3000 }
            terminationGracePeriodSeconds: 1 # a hung process cannot handle SIGTERM
          readinessProbe: # passes once the peer has joined, even if the quorum is lost later
            httpGet: { path: /joined, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests keep arriving while the pod is being removed from the Service
              sleep: { seconds: 5 }
