# Runs three fixed voters. Requires a Secret named `billing` with the key LOCKMESH_SECRET.
#
# Do not change `podManagementPolicy` or `publishNotReadyAddresses`: the voters need both settings
# to form a quorum. Never force-delete a voter's pod unless its node is powered off, because a lock
# could end up with two holders.
#
# Start an update only when all voters are ready. This command fails if any voter stays unready:
#
#   kubectl rollout status statefulset/billing --timeout=1m
#
# The check matters because, with `Parallel`, an update deletes billing-2 even while billing-0 is
# down, and the quorum is lost (https://github.com/kubernetes/kubernetes/issues/96218). You can
# also guard against this by running five voters, setting `updateStrategy` to `OnDelete`, or
# enabling the `MaxUnavailableStatefulSet` feature gate.
#
# If a voter loses its disk, the other voters continue to grant locks. To recover, make sure that
# its process has exited and that the clocks are correct. Delete its PersistentVolumeClaim first,
# and then its pod.
#
# The following steps change the number of voters. They have been tested with local peers, but not
# in a cluster. Read docs/fixed-voters.md first. Pods read the ConfigMap only at startup.
#
# From 3 to 5 voters:
#   1. Set LOCKMESH_STATEFULSET_SIZE to 5.
#   2. Set `replicas` to 5, and wait for the new pods.
#   3. Run `kubectl rollout restart statefulset/billing`.
#
# From 5 to 3 voters:
#   1. Set LOCKMESH_STATEFULSET_SIZE to 3.
#   2. Delete pods 0, 1 and 2, one at a time. Wait for each to become ready again.
#   3. When `npx lockmesh status` lists three voters, set `replicas` to 3.
#
# Do not use `rollout restart` to scale down. It starts with the pods that are being removed, and
# they no longer accept connections after the restart, so members can lose their locks.
apiVersion: v1
kind: ConfigMap
metadata:
  name: billing
data:
  LOCKMESH_MEMBERS: 'true' # set to 'false' if you do not use kubernetes-members.yaml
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
  publishNotReadyAddresses: true # voters must find each other before they can become ready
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
  podManagementPolicy: Parallel # start all pods together; update only when all are ready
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
        fsGroup: 1000 # lets the `node` user write to the volume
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
          resources: # a peer that is starved of resources cannot renew its lease in time
            requests: { cpu: 250m, memory: 256Mi }
          livenessProbe:
            httpGet: { path: /livez, port: 3000 }
            terminationGracePeriodSeconds: 1 # a hung process cannot handle SIGTERM
          readinessProbe: # disruption budgets and updates must count only pods that can vote
            httpGet: { path: /readyz, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests keep arriving while the pod is being removed from the Service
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
