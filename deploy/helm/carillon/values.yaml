# README.md explains the values. Unknown values are rejected.
image:
  # Image repository, without tag. If it names no registry, the image must be imported on every node.
  repository: carillon
  # Image tag; empty: the chart's `appVersion`.
  tag: ""
  # Image digest (`sha256:…`); overrides the tag.
  digest: ""
  # Image pull policy; empty: Kubernetes' default.
  pullPolicy: ""
# Image pull secrets.
imagePullSecrets: []
# Load balancer class to serve. A trailing comma (`class,`) also serves Services without a class. Empty: only
# Services without a class.
loadBalancerClass: ""
# Log level of controllers and speakers.
logLevel: info

controller:
  # Number of controllers; one is the leader, the rest are on standby.
  replicas: 2
  # Seconds before a released IP can be assigned to another Service, unless no other IP is free.
  addressReuseDelay: 300
  # Services for which Pods on failed nodes are marked not ready: `load-balancers` (LoadBalancer Services that
  # Carillon serves), `all`, or `none`.
  podFailover: load-balancers
  # Overrides of `image` for the controllers.
  image: {}
  # Resource requests and limits of a controller.
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
  # Node selector of the pods.
  nodeSelector:
    kubernetes.io/os: linux
  # Tolerations of the pods. The defaults replace a pod on a failed node as soon as Kubernetes detects the
  # failure, instead of five minutes later.
  tolerations:
    - key: node.kubernetes.io/unreachable
      operator: Exists
      effect: NoExecute
      tolerationSeconds: 10
    - key: node.kubernetes.io/not-ready
      operator: Exists
      effect: NoExecute
      tolerationSeconds: 10
  # Affinity of the pods.
  affinity: {}
  # Priority class of the pods; empty: none.
  priorityClassName: system-cluster-critical
  # Annotations of the pods.
  podAnnotations: {}
  # Additional labels of the pods.
  labels: {}
  serviceAccount:
    # Annotations of the ServiceAccount `carillon-controller`.
    annotations: {}
  # Additional flags; `carillon controller --help` lists them.
  extraArgs: []

speaker:
  # Overrides of `image` for the speakers.
  image: {}
  # Resource requests and limits of a speaker.
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
  # Node selector of the pods.
  nodeSelector:
    kubernetes.io/os: linux
  # Tolerations of the pods.
  tolerations:
    - key: node-role.kubernetes.io/control-plane
      operator: Exists
      effect: NoSchedule
    - key: node-role.kubernetes.io/master
      operator: Exists
      effect: NoSchedule
  # Affinity of the pods.
  affinity: {}
  # Priority class of the pods; empty: none.
  priorityClassName: system-node-critical
  # Maximum unavailable speakers during a rolling update: a number or a percentage.
  maxUnavailable: 1
  # Annotations of the pods.
  podAnnotations: {}
  # Additional labels of the pods.
  labels: {}
  serviceAccount:
    # Annotations of the ServiceAccount `carillon-speaker`.
    annotations: {}
  # Additional flags; `carillon speaker --help` lists them.
  extraArgs: []
  gossip:
    # Detect node failures by gossip. If false, failover relies on Kubernetes and takes tens of seconds.
    enabled: true
    # Failure detection speed: `fast`, `fastest`, or `lan` (as in MetalLB). Nodes may use different profiles.
    profile: fast
    # Gossip label. Speakers with a different label are ignored. MetalLB's speakers have no label.
    label: ""
    # Secret with the gossip encryption key. The controller creates it if it is missing.
    secretName: memberlist
    # Let speakers gossip with an empty or guessable key in the Secret. Only for a trusted network, a migration or
    # an upgrade.
    insecure: false
    # Contents of MetalLB's `memberlist/config.json`; overrides the profile.
    config: {}
  # Regular expressions of interfaces to exclude from layer 2 announcements; null: container interfaces, or the
  # list in your own `metallb-excludel2` ConfigMap.
  excludeInterfaces: null
  # Also announce from nodes with the label `node.kubernetes.io/exclude-from-external-load-balancers`.
  ignoreExcludeLB: false
  # Spread addresses evenly across the eligible nodes.
  spread: false
  # Fail over BGP routes in a fraction of a second without BFD: the survivors outrank a dead node by their MED.
  rankRoutes: false
  # Most ARP and NDP frames per second and interface, at least 5; 10 suits dynamic ARP inspection. 0: no limit.
  frameBudget: 0
  # Direct server return (DSR): connections survive a failover, and the client source IP is preserved.
  # `annotated` for Services annotated `carillon.io/direct-return`, `all` for all Services. Adds the `NET_ADMIN`
  # capability.
  directReturn: ""
  egress:
    # Enable egress IPs (SNAT) for Services annotated `carillon.io/egress`. Adds the `NET_ADMIN` capability.
    enabled: false
    # Destination prefixes to exclude from SNAT, in addition to nodes, Services and the nodes' `podCIDRs`.
    except: []
  bgp:
    # Allow speakers to read all Secrets in the namespace, for BGPPeer passwords.
    passwordSecrets: true
    # `ADDRESS[:PORT]` on which speakers accept BGP connections. Adds the `NET_BIND_SERVICE` capability.
    listen: ""
    # Prefixes to import from BGP peers into the node's routing table, such as `0.0.0.0/0`. Adds the `NET_ADMIN`
    # capability.
    import: []
    # Milliseconds for which speakers announce routes with GRACEFUL_SHUTDOWN before withdrawing them. The
    # termination grace period grows with it.
    drainTimeMs: 1500

# IPAddressPools by name: the fields of `spec`, and optionally `labels` and `annotations`. For example `lan:
# {addresses: [192.0.2.240/28]}`.
ipAddressPools: {}
# L2Advertisements by name, in the same form.
l2Advertisements: {}
# BGPAdvertisements by name, in the same form.
bgpAdvertisements: {}
# If the values have pools but no advertisement, announce these pools over BGP if `bgpPeers` is set, otherwise
# on layer 2.
defaultAdvertisement: true
# BGPPeers by name, in the same form.
bgpPeers: {}
# BFDProfiles by name, in the same form.
bfdProfiles: {}
# Community objects by name, in the same form.
communities: {}

# Passwords for BGPPeers, keyed by Secret name (`spec.passwordSecret.name`). At most 80 bytes each.
bgpPasswords: {}

webhooks:
  # If false, invalid configuration is not rejected on admission, and BGPPeer is served only as v1beta2.
  enabled: true
  # Whether changes to `metallb.io` objects are rejected while no controller is reachable (`Fail`, `Ignore`).
  # Deletions are never blocked.
  failurePolicy: Fail
  certificates:
    # A Secret with `tls.crt` and `tls.key`, for example from cert-manager.
    secretName: ""
    # CA bundle for the webhook certificate, as base64-encoded PEM. Leave empty if cert-manager injects it through
    # an annotation.
    caBundle: ""
    # Annotations of the webhook configuration and the BGPPeer CRD, such as `cert-manager.io/inject-ca-from`.
    annotations: {}

metrics:
  # Serve Prometheus metrics from every controller and speaker.
  enabled: false
  # Metrics port.
  port: 9120
  # Annotate the pods with `prometheus.io/scrape`, `port` and `scheme`, for a Prometheus without the operator.
  scrapeAnnotations: false
  secure:
    # Serve metrics over TLS, only for accounts with RBAC permission to `get` `/metrics`. `podMonitor` then creates
    # a ServiceMonitor, which can send Prometheus' token.
    enabled: false
    # A Secret with `tls.crt` and `tls.key`; empty: a certificate is generated at every start, which clients cannot
    # verify.
    secretName: ""
    reader:
      # ServiceAccount of your Prometheus, to bind to the ClusterRole `carillon-metrics-reader`; empty: create the
      # binding yourself.
      serviceAccount: ""
      # Namespace of that ServiceAccount; empty: the release namespace.
      namespace: ""
  podMonitor:
    # Create a PodMonitor.
    enabled: false
    # Additional labels, to match the selector of your Prometheus.
    labels: {}
    # Scrape interval; empty: Prometheus' default.
    interval: ""
    # Label of the pods, or with `secure` of the Service `carillon-metrics`, whose value becomes the label `job`.
    # For a fixed name, use `relabelings`.
    jobLabel: ""
    # Additional relabelings of the targets, such as `{targetLabel: job, replacement: metallb}`.
    relabelings: []
    # Relabelings of the samples.
    metricRelabelings: []
  prometheusRule:
    # Create a PrometheusRule.
    enabled: false
    # Additional labels, to match the selector of your Prometheus.
    labels: {}
    # Names of alerts to omit, such as `CarillonNodeLost`.
    excludeAlerts: []
    # Names of pools that raise no exhaustion or usage alert, such as a pool with one IP. Not regular expressions.
    excludePools: []
    addressPoolUsage:
      # One alert `MetalLBAddressPoolUsage…Percent` for each `percent`, with optional `labels`.
      thresholds:
        - percent: 75
          labels:
            severity: warning
        - percent: 85
          labels:
            severity: warning
        - percent: 95
          labels:
            severity: critical

ipam:
  # URL of the IPAM, such as `https://netbox.example.com`; empty: no IPAM.
  url: ""
  # IPAM type: `netbox`, `phpipam`, or `http` (generic API).
  kind: http
  # Unique name of this cluster in the IPAM, such as `prod`.
  cluster: ""
  # A Secret with the API `token`, and `ca.crt` if the IPAM uses a private CA.
  secretName: ""

openelb:
  # Also read OpenELB's resources and Service annotations.
  enabled: false

serviceLB:
  # Also run `carillon servicelb`, with the pod settings of `controller`.
  enabled: false
  # Load balancer class of the Services that use node IPs.
  loadBalancerClass: carillon.io/nodes

priorityQuota:
  # Create a ResourceQuota that allows pods with the critical priority classes, which some clusters restrict to
  # `kube-system`.
  enabled: false

networkPolicy:
  # Create a NetworkPolicy for the controllers.
  enabled: false
  # API server ports to allow: both the Service port and the target port.
  apiServerPorts: [443, 6443, 8443, 16443]

crds:
  # Install and upgrade the CRDs with the chart.
  enabled: true
  # Keep the CRDs, and with them all pools and peers, when the release is uninstalled.
  keep: true
