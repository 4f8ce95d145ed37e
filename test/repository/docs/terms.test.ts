import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const docs = new URL('../../../docs/', import.meta.url)
const prose = (page: string): string =>
  readFileSync(new URL(page, docs), 'utf8').replaceAll(/^ *```.*?^ *```$/gms, '')

/** Terms that readers search for, by the page that must have them in a heading. */
const terms: Readonly<Record<string, readonly string[]>> = {
  'kubernetes/pools.md': ['IP address pools', 'allocation', 'shared IP', 'one node with one IP'],
  'kubernetes/address-sources.md': ['IPAM', 'DHCP'],
  'network/bgp.md': ['BGP', 'FRR', 'BFD', 'graceful restart', 'CNI plugin'],
  'kubernetes/control-plane.md': ['control plane VIP'],
  'kubernetes/direct-server-return.md': ['direct server return', 'DSR'],
  'kubernetes/egress.md': ['egress IP', 'SNAT'],
  'network/failover.md': [
    'failover order',
    'eligibility',
    'failure detection',
    'preemption',
    'network partition',
    'split brain',
    'witness',
  ],
  'hosts/install.md': ['virtual IP'],
  'hosts/configuration.md': ['HAProxy cannot bind on the standby'],
  'hosts/checks-and-hooks.md': ['health check', 'hooks'],
  'kubernetes/pod-failover.md': ['Pod failover'],
  'kubernetes/ingress.md': ['Ingress', 'Gateway'],
  'network/layer2.md': ['ARP', 'NDP', 'VRRP', 'client source IP', 'sync group', 'kind on macOS'],
  'library/groups.md': ['leader election', 'sharding', 'quorum', 'fencing token'],
  'migrating/from-metallb.md': ['migrating from MetalLB', 'rollback'],
  'operations/maintenance.md': ['node maintenance', 'handover', 'manual failover'],
  'operations/monitoring.md': ['dashboard', 'metrics', 'alerts'],
  'operations/security.md': ['RBAC', 'key rotation'],
  'operations/troubleshooting.md': ['troubleshooting', 'ineligible', 'EXTERNAL-IP is `<pending>`'],
  'operations/upgrading.md': ['rolling update', 'guarantees'],
}

test.each(Object.entries(terms))('%s has a heading for each of its standard terms', (page, wanted) => {
  const headings = (prose(page).match(/^#+ .+$/gm) ?? []).join('\n').toLowerCase()
  expect(wanted.filter(term => !headings.includes(term.toLowerCase()))).toEqual([])
})

test('the index links to every page of the manual', () => {
  const index = prose('README.md')
  const pages = readdirSync(docs, { recursive: true, encoding: 'utf8' }).filter(
    name => name.endsWith('.md') && name !== 'README.md',
  )
  expect(pages.filter(page => !index.includes(`](${page})`))).toEqual([])
})
