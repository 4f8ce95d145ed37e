import { describeCluster } from '../../support/cluster/scenarios/cluster.ts'

describeCluster('Carillon in a Kubernetes cluster', ['iptables', 'nftables', 'iptables'])
