apiVersion: v2
name: carillon
description: MetalLB-compatible load balancer for bare-metal clusters. Assigns LoadBalancer IPs and announces them over ARP, NDP and BGP.
type: application
version: 1.0.0-rc.2
appVersion: 1.0.0-rc.2
kubeVersion: ">=1.22.0-0"
keywords: [load-balancer, bare-metal, metallb, bgp, arp, ndp]
dependencies:
  - name: initial-crds
    version: 0.0.0
    condition: crds.enabled
