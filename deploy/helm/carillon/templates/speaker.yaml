{{- $own := .Values.speaker }}
{{- $gossip := $own.gossip }}
{{ include "carillon.serviceAccount" (list $ "carillon-speaker" $own) }}
---
# Named differently from MetalLB's DaemonSet, so that installing Carillon does not modify MetalLB on any node.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "carillon.metadata" (list $ "carillon-speaker") | nindent 2 }}
spec:
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: {{ $own.maxUnavailable }}
  selector:
    matchLabels:
      carillon.io/process: speaker
  template:
    metadata:
      # Includes MetalLB's labels, so that Carillon and MetalLB speakers discover each other and existing monitoring selects both.
      {{- include "carillon.podMetadata" (list $ "speaker" "speaker" (dict "app" "metallb" "component" "speaker")) | nindent 6 }}
    spec:
      serviceAccountName: carillon-speaker
      hostNetwork: true
      # On SIGTERM the speaker hands over all its addresses within 2 s.
      {{- $drainTimeMs := int (dig "drainTimeMs" 1500 $own.bgp) }}
      terminationGracePeriodSeconds: {{ max 5 (div (add $drainTimeMs 3999) 1000) }}
      {{- include "carillon.pod" (list $ $own) | nindent 6 }}
      containers:
        - name: speaker
          {{- include "carillon.container" (list $ $own) | nindent 10 }}
          args:
            - speaker
            {{- include "carillon.args" . | nindent 12 }}
            {{- if ne $gossip.profile "fast" }}
            - --gossip-profile={{ $gossip.profile }}
            {{- end }}
            {{- with $gossip.label }}
            - {{ printf "--gossip-label=%s" . | quote }}
            {{- end }}
            {{- if $own.ignoreExcludeLB }}
            - --ignore-exclude-lb
            {{- end }}
            {{- if $own.rankRoutes }}
            - --rank-routes
            {{- end }}
            {{- if $own.spread }}
            - --spread
            {{- end }}
            {{- with $own.frameBudget }}
            - --frame-budget={{ int . }}
            {{- end }}
            {{- with $own.bgp.listen }}
            - {{ printf "--bgp-listen=%s" . | quote }}
            {{- end }}
            {{- if ne $drainTimeMs 1500 }}
            - --bgp-drain-time={{ $drainTimeMs }}
            {{- end }}
            {{- range $own.bgp.import }}
            - {{ printf "--bgp-import=%s" . | quote }}
            {{- end }}
            {{- with $own.directReturn }}
            - {{ printf "--direct-return=%s" . }}
            {{- end }}
            {{- if $own.egress.enabled }}
            - --egress
            {{- range $own.egress.except }}
            - {{ printf "--egress-except=%s" . | quote }}
            {{- end }}
            {{- end }}
            {{- range $own.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            {{- include "carillon.env" . | nindent 12 }}
            - name: METALLB_NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            {{- if $gossip.enabled }}
            - name: METALLB_ML_BIND_ADDR
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: METALLB_ML_LABELS
              value: app=metallb,component=speaker
            - name: METALLB_ML_SECRET_KEY_PATH
              value: /etc/ml_secret_key
            - name: METALLB_ML_SECRET_NAME
              value: {{ $gossip.secretName }}
            {{- if $gossip.insecure }}
            - name: CARILLON_GOSSIP_INSECURE
              value: "1"
            {{- end }}
          {{- end }}
          {{- if or $gossip.enabled .Values.metrics.enabled }}
          ports:
            {{- if $gossip.enabled }}
            - name: gossip-tcp
              containerPort: 7946
              protocol: TCP
            - name: gossip-udp
              containerPort: 7946
              protocol: UDP
            {{- end }}
            {{- include "carillon.metricsPort" . | nindent 12 }}
          {{- end }}
          # The Pod uses the host network, so probes are served on loopback only.
          livenessProbe:
            httpGet:
              host: 127.0.0.1
              path: /healthz
              port: 17472
            initialDelaySeconds: 10
          readinessProbe:
            httpGet:
              host: 127.0.0.1
              path: /readyz
              port: 17472
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # UID 0, without root's capabilities. Kubernetes does not support ambient capabilities, so other UIDs would not receive the
            # capabilities added below.
            runAsUser: 0
            capabilities:
              drop: [ALL]
              # NET_RAW: ARP, NDP and ICMPv6. SYS_NICE: real-time priority, so that the speaker stays responsive under CPU load.
              # NET_BIND_SERVICE: accepting BGP connections on port 179. NET_ADMIN: routes, tunnels and nftables.
              {{- $listens := ternary (list "NET_BIND_SERVICE") list (ne $own.bgp.listen "") }}
              {{- $routes := ternary (list "NET_ADMIN") list (or (not (empty $own.bgp.import)) $own.egress.enabled (ne $own.directReturn "")) }}
              add: {{ concat (list "NET_RAW" "SYS_NICE") $listens $routes | toJson }}
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            {{- if $gossip.enabled }}
            - name: memberlist
              mountPath: /etc/ml_secret_key
              readOnly: true
            {{- end }}
            - name: settings
              mountPath: /etc/metallb
              readOnly: true
            {{- include "carillon.metricsMount" . | nindent 12 }}
      volumes:
        {{- include "carillon.metricsVolume" . | nindent 8 }}
        {{- if $gossip.enabled }}
        # The controller creates this Secret. Until it appears in the volume, speakers read it from the API server.
        - name: memberlist
          secret:
            secretName: {{ $gossip.secretName }}
            optional: true
            defaultMode: 256 # 0400
        {{- end }}
        # MetalLB's optional ConfigMaps: excluded interfaces and gossip settings.
        - name: settings
          projected:
            sources:
              - configMap:
                  name: metallb-excludel2
                  optional: true
                  items:
                    - key: excludel2.yaml
                      path: excludel2.yaml
              - configMap:
                  name: metallb-memberlist-config
                  optional: true
                  items:
                    - key: config.json
                      path: memberlist/config.json
{{- if kindIs "slice" $own.excludeInterfaces }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "carillon.metadata" (list $ "metallb-excludel2") | nindent 2 }}
data:
  excludel2.yaml: |
    announcedInterfacesToExclude:
      {{- toYaml $own.excludeInterfaces | nindent 6 }}
{{- end }}
{{- if $gossip.config }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "carillon.metadata" (list $ "metallb-memberlist-config") | nindent 2 }}
data:
  config.json: {{ toJson $gossip.config | quote }}
{{- end }}
{{- range $name, $password := .Values.bgpPasswords }}
---
# TCP-MD5 password for the BGPPeers that reference this Secret.
apiVersion: v1
kind: Secret
metadata:
  {{- include "carillon.metadata" (list $ $name) | nindent 2 }}
type: kubernetes.io/basic-auth
stringData:
  password: {{ $password | quote }}
{{- end }}
