apiVersion: apps/v1
kind: Deployment
metadata:
  name: carillon-servicelb
  namespace: carillon-system
  labels:
    app.kubernetes.io/name: carillon
    app.kubernetes.io/component: servicelb
spec:
  # One leader, one standby.
  replicas: 2
  selector:
    matchLabels:
      carillon.io/process: servicelb
  template:
    metadata:
      labels:
        app.kubernetes.io/name: carillon
        app.kubernetes.io/component: servicelb
        carillon.io/process: servicelb
    spec:
      serviceAccountName: carillon-servicelb
      priorityClassName: system-cluster-critical
      nodeSelector:
        kubernetes.io/os: linux
      # Replace a Pod on a failed node as soon as Kubernetes detects the failure, instead of after the default five minutes.
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
          effect: NoSchedule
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
              carillon.io/process: servicelb
          # Count only Pods of the same revision. Otherwise, with two nodes, a rolling update could put both new Pods on the same node.
          matchLabelKeys: [pod-template-hash]
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: servicelb
          image: carillon:1.0.0-rc.2
          args:
            - servicelb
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
          ports:
            - name: probes
              containerPort: 17472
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
              cpu: 20m
              memory: 96Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
