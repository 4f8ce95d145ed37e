import { expect, it } from 'vitest'
import { missingSettings } from './forwarding-settings.ts'

const route = (flags: string, name: string): string =>
  `${'0'.repeat(32)} 00 ${'0'.repeat(32)} 00 fe800000000000000000000000000001 00000400 00000001 00000000 ${flags} ${name}\n`

const host = (files: Readonly<Record<string, string>>) => (path: string) => {
  const text = files[path]
  if (text === undefined) throw new Error(`it reads ${path}`)
  return text
}

it('names the disabled forwarding sysctl of each required family', () => {
  const read = host({ '/proc/sys/net/ipv4/ip_forward': '0\n' })
  expect(missingSettings(new Set([4]), read)).toBe('set net.ipv4.ip_forward=1')
  expect(missingSettings(new Set(), read)).toBeUndefined()
})

it('advises accept_ra=2 first if the default route comes from a router advertisement', () => {
  const files = {
    '/proc/sys/net/ipv6/conf/all/forwarding': '0\n',
    '/proc/net/ipv6_route': `${route('00450003', 'eth0')}${route('00000003', 'eth1')}`,
    '/proc/sys/net/ipv6/conf/eth0/accept_ra': '1\n',
  }
  expect(missingSettings(new Set([6]), host(files))).toBe(
    'first set net.ipv6.conf.eth0.accept_ra=2, without which this host loses its default route, then set net.ipv6.conf.all.forwarding=1',
  )
  const careful = { ...files, '/proc/sys/net/ipv6/conf/eth0/accept_ra': '2\n' }
  expect(missingSettings(new Set([6]), host(careful))).toBe('set net.ipv6.conf.all.forwarding=1')
})
