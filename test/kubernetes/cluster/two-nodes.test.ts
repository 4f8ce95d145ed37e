import { describeCluster } from '../../support/cluster/scenarios/cluster.ts'

describeCluster('Carillon in a Kubernetes cluster of two nodes with IPVS', ['ipvs', 'ipvs'])
