import { describeCluster } from './scenarios/cluster.ts'

describeCluster('Carillon in a Kubernetes cluster', ['iptables', 'nftables', 'iptables'])
