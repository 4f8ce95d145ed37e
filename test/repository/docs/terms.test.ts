import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const docs = new URL('../../../docs/', import.meta.url)
const prose = (page: string): string =>
  readFileSync(new URL(page, docs), 'utf8').replaceAll(/^ *```.*?^ *```$/gms, '')

/** Terms that readers search for, by the page that must have them in a heading. */
const terms: Readonly<Record<string, readonly string[]>> = {
  'addresses.md': ['IP address pools', 'allocation', 'shared IP'],
  'address-sources.md': ['IPAM', 'DHCP'],
  'bgp.md': ['BGP', 'FRR', 'BFD', 'graceful restart', 'CNI plugin'],
  'control-plane.md': ['control plane VIP'],
  'direct-server-return.md': ['direct server return', 'DSR'],
  'egress.md': ['egress IP', 'SNAT'],
  'failover.md': [
    'failover order',
    'eligibility',
    'failure detection',
    'preemption',
    'node maintenance',
    'handover',
    'network partition',
    'split brain',
    'witness',
  ],
  'hosts.md': ['virtual IP', 'health check', 'hooks'],
  'ingress.md': ['Ingress', 'Gateway'],
  'layer2.md': ['ARP', 'NDP', 'VRRP', 'client source IP', 'sync group'],
  'library.md': ['leader election', 'sharding', 'quorum', 'fencing token'],
  'migrating/from-metallb.md': ['migrating from MetalLB', 'rollback'],
  'monitoring.md': ['dashboard', 'metrics', 'alerts'],
  'security.md': ['RBAC', 'key rotation'],
  'troubleshooting.md': ['troubleshooting', 'ineligible'],
  'upgrading.md': ['rolling update', 'guarantees'],
}

test.each(Object.entries(terms))('%s has a heading for each of its standard terms', (page, wanted) => {
  const headings = (prose(page).match(/^#+ .+$/gm) ?? []).join('\n').toLowerCase()
  expect(wanted.filter(term => !headings.includes(term.toLowerCase()))).toEqual([])
})

test("the README's table links to every page of the manual", () => {
  const [, table = ''] = prose('../README.md').split('## Documentation')
  const pages = readdirSync(docs, { recursive: true, encoding: 'utf8' }).filter(
    // docs/api is the output of `npm run docs`.
    name => name.endsWith('.md') && !name.startsWith('api/'),
  )
  expect(pages.filter(page => !table.includes(`](docs/${page})`))).toEqual([])
})
