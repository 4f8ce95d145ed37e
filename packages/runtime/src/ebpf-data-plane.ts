import type { Link } from './network.ts'

/** Whether the node has Calico's eBPF data plane, whose programs handle packets before nftables does. */
export const hasEbpfDataPlane = (links: readonly Pick<Link, 'name'>[]): boolean =>
  links.some(({ name }) => name === 'bpfin.cali')
