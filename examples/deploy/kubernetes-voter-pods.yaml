# Adds pods that only vote to kubernetes.yaml, so that a service with one or two replicas survives
# the failure of a node. Requires three nodes. For fixed voters, see kubernetes-voters.yaml instead.
#
# If your pods still use `kubernetes:app=billing:7400`, they would not list the voter pods. Change
# the selector in two rolling updates, and wait until the old pods are gone after each one. Make the
# same changes in every other workload that uses these locks.
#
#   1. Add the new selector term:
#        kubectl set env deployment/billing \
#          'LOCKMESH_DISCOVER=kubernetes:app=billing,app in (billing,billing-voter):7400'
#   2. Copy LOCKMESH_DISCOVER and the selectors of the NetworkPolicy and the PodDisruptionBudget
#      from the current kubernetes.yaml into your own, and apply it:
#        kubectl apply -f kubernetes.yaml
#   3. Build an image that contains voter.mjs, set `image` and `replicas` below, and add the pods:
#        kubectl apply -f kubernetes-voter-pods.yaml
#
# If you skip step 1, the new pods never become ready, and the old pods keep running.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing-voter
spec:
  replicas: 1 # 3 minus the replicas of your service
  minReadySeconds: 20 # old pods keep running if the new version crashes within this time
  selector:
    matchLabels: { app: billing-voter }
  template:
    metadata:
      labels: { app: billing-voter } # not selected by the Service or Deployment of your service
    spec:
      serviceAccountName: billing
      terminationGracePeriodSeconds: 60 # allow time for a voter to hand off its vote
      affinity:
        podAntiAffinity: # also keeps new pods of your service away from the voter pods
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: billing }
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: { app: billing }
      topologySpreadConstraints: # keep two voter pods apart
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing-voter }
          matchLabelKeys: [pod-template-hash] # a new pod may use the node of the pod it replaces
        - maxSkew: 1 # remove if nodes have no zone label; otherwise both constraints are ignored
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: billing-voter }
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: voter
          image: billing:1 # your image, which must contain voter.mjs
          command: [node, voter.mjs]
          ports:
            - { name: peers, containerPort: 7400 }
          envFrom:
            - secretRef: { name: billing }
          env: # the same LOCKMESH_ settings as in your service
            - { name: LOCKMESH_DISCOVER, value: 'kubernetes:app in (billing,billing-voter):7400' }
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          resources: # a voter takes part in every lock operation, so raise these for a busy mesh
            requests: { cpu: 100m, memory: 128Mi }
          livenessProbe:
            httpGet: { path: /livez, port: 3000 }
            terminationGracePeriodSeconds: 1 # a hung process cannot handle SIGTERM
          readinessProbe:
            httpGet: { path: /joined, port: 3000 }
            periodSeconds: 2
