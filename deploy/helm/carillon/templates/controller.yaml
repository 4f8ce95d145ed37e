{{- $own := .Values.controller }}
{{- $certificates := .Values.webhooks.certificates }}
{{ include "carillon.serviceAccount" (list $ "carillon-controller" $own) }}
---
# Deliberately not labelled app=metallb, component=controller: MetalLB's webhook Service would select these Pods.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "carillon.metadata" (list $ "carillon-controller") | nindent 2 }}
spec:
  replicas: {{ $own.replicas }}
  # Allow time for the webhook Service to start routing to a new Pod.
  minReadySeconds: 5
  selector:
    matchLabels:
      carillon.io/process: controller
  template:
    metadata:
      {{- include "carillon.podMetadata" (list $ "controller" "controller" dict) | nindent 6 }}
    spec:
      serviceAccountName: carillon-controller
      # On SIGTERM the controller releases its Lease immediately, but serves webhooks for another 10 s while requests may still arrive.
      terminationGracePeriodSeconds: 15
      {{- include "carillon.pod" (list $ $own) | nindent 6 }}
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
          {{- include "carillon.container" (list $ $own) | nindent 10 }}
          args:
            - controller
            {{- include "carillon.args" . | nindent 12 }}
            {{- if ne (int $own.addressReuseDelay) 300 }}
            - --address-reuse-delay={{ int $own.addressReuseDelay }}
            {{- end }}
            {{- if ne $own.podFailover "load-balancers" }}
            - --pod-failover={{ $own.podFailover }}
            {{- end }}
            {{- with .Values.speaker.gossip.label }}
            - {{ printf "--gossip-label=%s" . | quote }}
            {{- end }}
            {{- with .Values.ipam }}
            {{- if .url }}
            - {{ printf "--ipam-url=%s" .url | quote }}
            - --ipam={{ .kind }}
            - --ipam-cluster={{ required "ipam.url needs ipam.cluster: the name of this cluster in the IPAM" .cluster }}
            - --ipam-secret-dir=/etc/carillon/ipam
            {{- end }}
            {{- end }}
            {{- if not .Values.webhooks.enabled }}
            - --webhook-mode=disabled
            {{- else if $certificates.secretName }}
            - --cert-dir=/etc/carillon/webhook-certificates
            - --disable-cert-rotation
            {{- else if ne .Values.webhooks.failurePolicy "Fail" }}
            - --webhook-failure-policy={{ .Values.webhooks.failurePolicy }}
            {{- end }}
            {{- range $own.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            {{- include "carillon.env" . | nindent 12 }}
            {{- if .Values.speaker.gossip.enabled }}
            # METALLB_DEPLOYMENT is deliberately unset. With it, deleting the Deployment would also delete the Secret, and new speakers
            # would get a different gossip key than running speakers.
            - name: METALLB_ML_SECRET_NAME
              value: {{ .Values.speaker.gossip.secretName }}
            {{- if .Values.speaker.gossip.insecure }}
            # Pod failover probes the speakers with the key of the same Secret.
            - name: CARILLON_GOSSIP_INSECURE
              value: "1"
            {{- end }}
            {{- end }}
          ports:
            - name: probes
              containerPort: 17472
            {{- if .Values.webhooks.enabled }}
            - name: webhooks
              containerPort: 9443
            {{- end }}
            {{- include "carillon.metricsPort" . | nindent 12 }}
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          {{- $webhookCertificates := ternary $certificates.secretName "" .Values.webhooks.enabled }}
          {{- if or $webhookCertificates (include "carillon.metricsCertificates" .) .Values.ipam.url }}
          volumeMounts:
            {{- if .Values.ipam.url }}
            - name: ipam
              mountPath: /etc/carillon/ipam
              readOnly: true
            {{- end }}
            {{- if $webhookCertificates }}
            - name: webhook-certificates
              mountPath: /etc/carillon/webhook-certificates
              readOnly: true
            {{- end }}
            {{- include "carillon.metricsMount" . | nindent 12 }}
      volumes:
        {{- if .Values.ipam.url }}
        - name: ipam
          secret:
            secretName: {{ required "ipam.url needs ipam.secretName: a Secret with the token" .Values.ipam.secretName }}
        {{- end }}
        {{- if $webhookCertificates }}
        - name: webhook-certificates
          secret:
            secretName: {{ $webhookCertificates }}
        {{- end }}
        {{- include "carillon.metricsVolume" . | nindent 8 }}
          {{- end }}
---
# Keeps one controller running during node drains. With no controller, the webhooks reject configuration changes.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "carillon.metadata" (list $ "carillon-controller") | nindent 2 }}
spec:
  maxUnavailable: 1
  {{- if include "carillon.hasAdmissionPolicies" $ }}
  # An unhealthy Pod does not block a drain. Requires Kubernetes 1.26 or later.
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels:
      carillon.io/process: controller
