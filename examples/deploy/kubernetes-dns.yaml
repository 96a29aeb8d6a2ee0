# Identical pods, which find each other by a DNS name, without rights in the API.
# They need the Secret `billing`, with the key LOCKMESH_SECRET.
#
# A founding takes longer if DNS has cached an old answer. Crashed pods and the pods of a Job
# block it if they are half of the listed addresses, or more.
#
# You can move between this file and kubernetes.yaml while the locks stay held. Keep the port,
# `mesh` and `secret`. Let each rollout end before the next step.
#
# From the DNS name to the API:
#   1. Roll out lockmesh 0.2.0 or later, the label and the `containerPort`, still with the name.
#      Older peers refuse a peer with another source.
#   2. Run `kubectl apply -f kubernetes.yaml`. It creates the Role, and then changes the source.
#   3. Run `kubectl delete service billing-peers`.
#
# Back to the name, also before a rollback to an older lockmesh:
#   1. Run `kubectl apply -f kubernetes-dns.yaml`.
#   2. Run `kubectl delete role,rolebinding billing-peers`. Keep the service account, because the
#      Deployment still names it.
#
# A pod that uses the name can vote before the API has its address, as during a `postStart` hook.
# If your pods have such a delay, set LOCKMESH_DISCOVERY_DELAY=30000 in all pods while both
# sources are in use.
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
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: billing
spec:
  podSelector:
    matchLabels: { app: billing }
  ingress:
    - ports: [{ port: 3000 }] # add your other ports, or this policy closes them
    - ports: [{ port: 7400 }]
      from:
        - podSelector: # each pod that takes locks, of all versions
            matchLabels: { app: billing }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: billing
spec:
  maxUnavailable: 1 # a drain leaves pods that can take the votes
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: billing }
    matchExpressions: # a pod of a Job in this budget would block each drain
      - { key: pod-template-hash, operator: Exists }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 3
  minReadySeconds: 20 # a release that crashes this early replaces no old pod
  selector:
    matchLabels: { app: billing }
  template:
    metadata:
      labels: { app: billing }
    spec:
      terminationGracePeriodSeconds: 60 # a voter hands its vote over
      topologySpreadConstraints: # three replicas then seldom lose two voters at once
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing }
          matchLabelKeys: [pod-template-hash] # an update spreads its new pods, too
        - maxSkew: 1 # remove this entry if your nodes lack the label, or neither entry counts
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing }
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: billing
          image: billing:1 # your image
          ports:
            - { name: peers, containerPort: 7400 } # in the container that runs the peer
          envFrom:
            - secretRef: { name: billing }
          env:
            - { name: LOCKMESH_DISCOVER, value: 'billing-peers:7400' }
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          resources: # a starved peer misses its lease
            requests: { cpu: 250m, memory: 256Mi }
          startupProbe:
            httpGet: { path: /livez, port: 3000 }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe: # ignores the quorum, because restarts would prolong an outage
            httpGet: { path: /livez, port: 3000 }
            terminationGracePeriodSeconds: 1 # a hung process cannot handle SIGTERM
          readinessProbe: # a rollout waits for the peer, and the Service outlasts a lost quorum
            httpGet: { path: /joined, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests still arrive while the pod is removed from the Service
              sleep: { seconds: 5 }
