# Deliberately not labelled app=metallb, component=controller: MetalLB's webhook Service would select these Pods.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: carillon-controller
  labels:
    app.kubernetes.io/name: carillon
    app.kubernetes.io/component: controller
spec:
  # One leader, one standby.
  replicas: 2
  # Allow time for the webhook Service to start routing to a new Pod.
  minReadySeconds: 5
  selector:
    matchLabels:
      carillon.io/process: controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: carillon
        app.kubernetes.io/component: controller
        carillon.io/process: controller
    spec:
      serviceAccountName: carillon-controller
      priorityClassName: system-cluster-critical
      # On SIGTERM the controller releases its Lease immediately, but serves webhooks for another 10 s while requests may still arrive.
      terminationGracePeriodSeconds: 15
      nodeSelector:
        kubernetes.io/os: linux
      # Replace a Pod on a failed node as soon as Kubernetes detects the failure, instead of after the default five minutes.
      tolerations:
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 10
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 10
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              carillon.io/process: controller
          # Count only Pods of the same revision. Otherwise, with two nodes, a rolling update could put both new Pods on the same node.
          matchLabelKeys: [pod-template-hash]
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controller
          image: carillon:1.0.0-rc.2
          args:
            - controller
            - --health-probe-port=17472
          env:
            - name: METALLB_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: METALLB_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # METALLB_DEPLOYMENT is deliberately unset. With it, deleting the Deployment would also delete the Secret, and new speakers
            # would get a different gossip key than running speakers.
            - name: METALLB_ML_SECRET_NAME
              value: memberlist
          ports:
            - name: probes
              containerPort: 17472
            - name: webhooks
              containerPort: 9443
          # Probe frequently during startup, then every ten seconds. Startup may take 15 minutes, since the API server may be unreachable.
          startupProbe:
            httpGet:
              path: /readyz
              port: probes
            periodSeconds: 1
            failureThreshold: 900
          livenessProbe:
            httpGet:
              path: /healthz
              port: probes
          readinessProbe:
            httpGet:
              path: /readyz
              port: probes
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
