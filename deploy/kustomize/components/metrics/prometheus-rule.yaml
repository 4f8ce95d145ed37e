apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: carillon
  namespace: metallb-system
spec:
  groups:
    # MetalLB's alert names, on the same metrics.
    - name: metallb.rules
      rules:
        - alert: MetalLBStaleConfig
          expr: metallb_k8s_client_config_stale_bool == 1
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} found invalid configuration objects and uses their last valid version, if any"
        - alert: MetalLBConfigNotLoaded
          expr: metallb_k8s_client_config_loaded_bool == 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} has not loaded a configuration"
        - alert: MetalLBAddressPoolExhausted
          expr: max by (pool) (metallb_allocator_addresses_in_use_total) >= max by (pool) (metallb_allocator_addresses_total{pool!~"host-addresses(-.*)?"})
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "address pool {{ $labels.pool }} is exhausted"
        - alert: MetalLBAddressPoolUsage75Percent
          expr: 100 * max by (pool) (metallb_allocator_addresses_in_use_total) / max by (pool) (metallb_allocator_addresses_total{pool!~"host-addresses(-.*)?"}) > 75
          labels:
            severity: warning
          annotations:
            summary: "address pool {{ $labels.pool }} is over 75% used"
        - alert: MetalLBAddressPoolUsage85Percent
          expr: 100 * max by (pool) (metallb_allocator_addresses_in_use_total) / max by (pool) (metallb_allocator_addresses_total{pool!~"host-addresses(-.*)?"}) > 85
          labels:
            severity: warning
          annotations:
            summary: "address pool {{ $labels.pool }} is over 85% used"
        - alert: MetalLBAddressPoolUsage95Percent
          expr: 100 * max by (pool) (metallb_allocator_addresses_in_use_total) / max by (pool) (metallb_allocator_addresses_total{pool!~"host-addresses(-.*)?"}) > 95
          labels:
            severity: critical
          annotations:
            summary: "address pool {{ $labels.pool }} is over 95% used"
        - alert: MetalLBBGPSessionDown
          expr: metallb_bgp_session_up == 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "BGP session from {{ or $labels.pod $labels.instance }} to {{ $labels.peer }} is down"
    - name: carillon.rules
      rules:
        - alert: CarillonVIPDown
          expr: max by (ip, service, cause) (carillon_vip_problem{verdict="down"}) == 1
          for: 30s
          labels:
            severity: critical
          annotations:
            summary: "no node serves {{ $labels.ip }} of {{ $labels.service }} ({{ $labels.cause }}): see carillon explain {{ $labels.ip }}"
        - alert: CarillonVIPDegraded
          expr: max by (ip, service, cause) (carillon_vip_problem{verdict="degraded"}) == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.ip }} of {{ $labels.service }} is degraded ({{ $labels.cause }}): see carillon explain {{ $labels.ip }}"
        - alert: CarillonHookFailing
          expr: carillon_address_faults{code="hook"} > 0
          for: 30s
          labels:
            severity: critical
          annotations:
            summary: "a failover hook for {{ $value }} addresses fails on {{ or $labels.pod $labels.instance }}: see carillon status"
        - alert: CarillonNodeLost
          expr: max(max_over_time(carillon_gossip_members[10m])) > max(carillon_gossip_members)
          labels:
            severity: warning
          annotations:
            summary: "at least one of {{ $value }} speakers went down in the last ten minutes; its addresses have failed over"
        - alert: CarillonNodeDown
          expr: max by (peer) (carillon_node_down) == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.peer }} has been down or unreachable for five minutes"
        - alert: CarillonHealthCheckFailing
          expr: count without (service, ip) (carillon_health_check_failing{strict!="true"}) > 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "health checks for {{ $value }} addresses fail on {{ $labels.instance }}: see carillon status"
        # CarillonNodeLost covers failovers after a node failure.
        - alert: CarillonFailover
          expr: sum by (reason) (increase(carillon_failovers_total{reason=~"healthCheck|network"}[10m])) > 0
          labels:
            severity: warning
          annotations:
            summary: "addresses failed over in the last ten minutes ({{ $labels.reason }}): see carillon events"
        - alert: CarillonFailoverFlapping
          expr: sum without (reason) (increase(carillon_failovers_total{reason!="handover"}[15m])) > 3.5
          labels:
            severity: critical
          annotations:
            summary: "addresses failed over to {{ $labels.instance }} more than three times in 15 minutes: see carillon events"
        # Unlike CarillonTwoOwners, this alert does not need the metrics of both nodes.
        - alert: CarillonSplitBrain
          expr: carillon_split_brain_addresses > 0
          labels:
            severity: critical
          annotations:
            summary: "split brain: {{ $labels.instance }} sees two nodes answer for {{ $value }} addresses: see carillon status"
        - alert: CarillonMembersDisagree
          expr: max(carillon_gossip_members) != min(carillon_gossip_members)
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "speakers disagree on membership: check that port 7946 (TCP and UDP) is open between the nodes (carillon doctor)"
        # Services that share an IP each have their own series, hence the inner count.
        - alert: CarillonTwoOwners
          expr: count by (ip) (count by (ip, node) (metallb_speaker_announced{protocol="layer2"})) > 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "split brain: {{ $value }} nodes announce {{ $labels.ip }}"
        # Aggregated routes hide the individual IPs, so this alert is suppressed while any aggregate is announced.
        - alert: CarillonAddressUnannounced
          expr: |-
            max(sum by (instance) (metallb_allocator_addresses_in_use_total))
              > (count(count by (ip) (metallb_speaker_announced)) or vector(0))
              unless (count(metallb_speaker_announced{ip=~".+/.+"}) > 0)
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} addresses are assigned, but not all are announced: see carillon status and carillon explain"
        - alert: CarillonNotStanding
          expr: carillon_speaker_stands == 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} is ineligible to own addresses ({{ $labels.duty }}): see carillon members for the reason"
        - alert: CarillonApiServerAway
          expr: carillon_k8s_source_stale_bool == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} cannot watch the API server and is using its last known state"
        - alert: CarillonIpamAway
          expr: carillon_ipam_reachable == 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} cannot reach the IPAM: existing Services keep their IPs, and new Services stay pending"
        - alert: CarillonWritesPending
          expr: carillon_k8s_writes_pending{writer!="events"} > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} has API writes pending for ten minutes ({{ $labels.writer }}): see /readyz for the reason"
        # The fault is a confirmed conflict. A device may claim the IP only now and then, so the window keeps the alert from flapping.
        - alert: CarillonAddressConflict
          expr: max_over_time(carillon_address_faults{code="conflict"}[5m]) > 0
          labels:
            severity: critical
          annotations:
            summary: "IP conflict: another device uses an address that {{ or $labels.pod $labels.instance }} announces"
        # Unannounced addresses and conflicts have separate alerts.
        - alert: CarillonAddressUnreachable
          expr: sum by (code) (carillon_address_faults{code=~"failed|silent|misdirected"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $value }} addresses may be unreachable for clients ({{ $labels.code }}): see carillon status"
        - alert: CarillonDSRPathFailed
          expr: carillon_address_faults{code="dsrPath"} > 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "Direct server return fails for {{ $value }} addresses on {{ or $labels.pod $labels.instance }}: see carillon status"
        - alert: CarillonKernelRefused
          expr: carillon_address_faults{code="kernel"} > 0
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "the kernel refuses what {{ $value }} addresses need on {{ or $labels.pod $labels.instance }}: see carillon status"
