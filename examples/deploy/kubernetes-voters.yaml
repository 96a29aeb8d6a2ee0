# Three voters. They need the Secret `billing`, with the key LOCKMESH_SECRET.
# Keep `podManagementPolicy` and `publishNotReadyAddresses`, or no quorum forms.
# Force the deletion of a voter's pod only if its machine is off, or a lock can have two holders.
#
# Update only while all voters are ready. This command fails if one stays unready:
#
#   kubectl rollout status statefulset/billing --timeout=1m
#
# With `Parallel`, an update deletes billing-2 even while billing-0 is down, which ends the quorum
# (https://github.com/kubernetes/kubernetes/issues/96218). Five voters, the `updateStrategy`
# `OnDelete` or the feature gate `MaxUnavailableStatefulSet` also help.
#
# If a voter's disk is gone, the other voters still grant locks. Make sure that its process has
# ended, and check the clocks. Then delete its PersistentVolumeClaim, and then its pod.
#
# The steps below change the size. They are untested in a cluster, and ran only with local peers.
# Read docs/fixed-voters.md first. A pod reads the ConfigMap only when it starts.
#
# From 3 to 5 voters:
#   1. Set LOCKMESH_STATEFULSET_SIZE to 5.
#   2. Set `replicas` to 5, and wait for the new pods.
#   3. Run `kubectl rollout restart statefulset/billing`.
#
# From 5 to 3 voters:
#   1. Set LOCKMESH_STATEFULSET_SIZE to 3.
#   2. Delete the pods 0, 1 and 2, one at a time. Wait until each is ready again.
#   3. When `npx lockmesh status` lists three voters, set `replicas` to 3.
#
# Do not shrink with `rollout restart`. It restarts the leaving pods first. They then no longer
# listen, so members can lose their locks.
apiVersion: v1
kind: ConfigMap
metadata:
  name: billing
data:
  LOCKMESH_MEMBERS: 'true' # 'false' if you do not use kubernetes-members.yaml
  LOCKMESH_STATEFULSET_NAME: billing
  LOCKMESH_STATEFULSET_SERVICE: billing-peers
  LOCKMESH_STATEFULSET_SIZE: '3' # to change it, follow the steps above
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
          readinessProbe: # the budget and an update must count only voters that vote
            httpGet: { path: /readyz, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests still arrive while the pod is removed from the Service
              sleep: { seconds: 5 }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
