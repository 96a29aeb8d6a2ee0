# Runs identical pods that find each other through a headless Service, without RBAC permissions.
# Requires a Secret named `billing` with the key LOCKMESH_SECRET.
#
# Bootstrapping a mesh takes longer if DNS returns a stale cached answer. The bootstrap is blocked
# while crashed pods and Job pods make up half or more of the listed addresses.
#
# You can switch between this file and kubernetes.yaml without losing locks. Do not change the
# port, `mesh` or `secret`, and let each rolling update finish before you start the next step.
#
# To switch from DNS to the Kubernetes API:
#   1. While still using the DNS name, deploy the pod label and the `containerPort`.
#   2. Run `kubectl apply -f kubernetes.yaml`. This creates the Role and then changes `discover`.
#   3. Run `kubectl delete service billing-peers`.
#
# To switch back to DNS:
#   1. If you have voter pods, run `kubectl delete -f kubernetes-voter-pods.yaml`, and wait until
#      they are gone. The headless Service does not list them, which could cause split brain.
#   2. Run `kubectl apply -f kubernetes-dns.yaml`.
#   3. Run `kubectl delete role,rolebinding billing-peers`. Keep the service account, because the
#      Deployment still refers to it.
#
# A pod that uses DNS can start voting before the Kubernetes API reports its address, for example
# during a `postStart` hook. If your pods' addresses are delayed in this way, set
# LOCKMESH_DISCOVERY_DELAY=30000 on all pods for as long as both discovery sources are in use.
apiVersion: v1
kind: Service
metadata:
  name: billing-peers
spec:
  clusterIP: None # headless: the DNS name resolves to the address of every pod
  publishNotReadyAddresses: true # include pods that are starting, failing or stopping
  selector: { app: billing } # must match the pods of every version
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
    matchExpressions:
      - { key: app, operator: In, values: [billing, billing-voter] }
  ingress:
    - ports: [{ port: 3000 }] # add your other ports, or this policy will block them
    - ports: [{ port: 7400 }]
      from:
        - podSelector: # must match every pod that uses locks, in every version
            matchExpressions:
              - { key: app, operator: In, values: [billing, billing-voter] }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: billing
spec:
  maxUnavailable: 1 # during a node drain, keep enough pods to take over as voters
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchExpressions:
      - { key: app, operator: In, values: [billing, billing-voter] }
      - { key: pod-template-hash, operator: Exists } # Job pods would block every node drain
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 3
  minReadySeconds: 20 # old pods keep running if the new version crashes within this time
  selector:
    matchLabels: { app: billing }
  template:
    metadata:
      labels: { app: billing }
    spec:
      terminationGracePeriodSeconds: 60 # allow time for a voter to hand off its vote
      topologySpreadConstraints: # make it unlikely that two of the three voters fail together
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing }
          matchLabelKeys: [pod-template-hash] # also spread the new pods in a rolling update
        - maxSkew: 1 # remove if nodes have no zone label; otherwise both constraints are ignored
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing }
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: billing
          image: billing:1 # your image
          ports:
            - { name: peers, containerPort: 7400 } # on the container that runs the peer
          envFrom:
            - secretRef: { name: billing }
          env:
            - { name: LOCKMESH_DISCOVER, value: 'billing-peers:7400' }
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          resources: # a peer that is starved of resources cannot renew its lease in time
            requests: { cpu: 250m, memory: 256Mi }
          startupProbe:
            httpGet: { path: /livez, port: 3000 }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe: # does not check the quorum, because restarts would prolong an outage
            httpGet: { path: /livez, port: 3000 }
            terminationGracePeriodSeconds: 1 # a hung process cannot handle SIGTERM
          readinessProbe: # passes once the peer has joined, even if the quorum is lost later
            httpGet: { path: /joined, port: 3000 }
            periodSeconds: 2
          lifecycle:
            preStop: # requests keep arriving while the pod is being removed from the Service
              sleep: { seconds: 5 }
