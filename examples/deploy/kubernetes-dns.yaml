# Any number of identical pods, which find each other by a DNS name, without rights in the API.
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
