import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { carillon } from './carillon.ts'

const folder = mkdtempSync(join(tmpdir(), 'carillon-limits-'))
afterAll(() => rmSync(folder, { recursive: true }))

function write(name: string, lines: readonly string[]): string {
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`)
  return join(folder, name)
}

const times = (count: number, line: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => line(i + 1))
const key = write('key', [randomBytes(32).toString('base64')])
const config = (lines: readonly string[]): string =>
  write('host.yaml', [`keyFile: ${key}`, 'peers: [198.51.100.1]', ...lines])
const leased = (count: number): string =>
  config([
    'quorum: [a, b, c]',
    'addresses:',
    ...times(count, i => `  - { address: 203.0.113.${i}, lease: true }`),
  ])

it('validate accepts 100 leased VIPs, and names the entry of the next one', async () => {
  expect(await carillon('validate', leased(100))).toMatchObject({ code: 0 })
  const { code, out } = await carillon('validate', leased(101))
  expect(code).toBe(1)
  expect(out.match(/:\d+: error: .* lease:/g)).toEqual([
    ':105: error: addresses[100].lease: 203.0.113.101 is refused, because at most 100 VIPs can have a lease:',
  ])
})

it('validate counts the IPv6 VIPs of the file and of its manifests together, unless accept is none', async () => {
  const manifests = write('web.yaml', [
    'apiVersion: metallb.io/v1beta1',
    'kind: IPAddressPool',
    'metadata: { name: web }',
    'spec: { addresses: ["2001:db8:1::/64"] }',
    '---',
    'apiVersion: v1',
    'kind: Service',
    'metadata: { name: web }',
    'spec: { type: LoadBalancer, loadBalancerIP: "2001:db8:1::1", ports: [{ port: 80 }] }',
  ])
  const lines = [`manifests: [${manifests}]`, 'addresses:', ...times(3000, i => `  - 2001:db8::${i}`)]
  expect(await carillon('validate', config(lines))).toMatchObject({
    code: 1,
    out: expect.stringMatching(/Service default\/web: is refused, because .* 3000 IPv6 VIPs/),
  })
  expect(await carillon('validate', config(['accept: none', ...lines]))).toMatchObject({ code: 0 })
})

it.each([['validate'], ['run'], ['run', '--config']])(
  '%s refuses a large configuration file by its head',
  async (...command) => {
    const path = config(['addresses:', '  - 192.0.2.1\n'.repeat(400_000)])
    // Reading the rest would fail on its zero bytes.
    truncateSync(path, 117e6)
    const { code, out, err } = await carillon(...command, path)
    expect(code).toBe(1)
    expect(out + err).toContain('host.yaml is larger than 4 MiB')
  },
)

it('validate reads all of a manifest file that is larger than a configuration file may be', async () => {
  const path = write('large.yaml', [
    `# ${'x'.repeat(5e6)}`,
    'apiVersion: metallb.io/v1beta1',
    'kind: IPAddressPool',
    'metadata: { name: last }',
    'spec: { addresses: [wrong] }',
  ])
  expect(await carillon('validate', path)).toMatchObject({
    code: 1,
    out: expect.stringContaining('IPAddressPool'),
  })
})
