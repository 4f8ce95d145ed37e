import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { program } from '../program.ts'

async function controlPlane(...words: readonly string[]): Promise<readonly [code: number, text: string]> {
  const lines: string[] = []
  const print = (text: string | readonly string[]): unknown => lines.push(...[text].flat())
  const code = await program(['control-plane', ...words], { print, warn: print, colour: false })
  return [code, lines.join('\n')]
}

const hosts = ['--hosts', '192.168.1.11,fd00::12']

it('prints a static Pod, or the same options as a systemd drop-in', async () => {
  const words = ['--address', '192.168.1.10', ...hosts, '--gossip-key-file', '/etc/key']
  const [code, text] = await controlPlane(...words)
  expect(code).toBe(0)
  const { spec } = parse(text)
  const [{ args, volumeMounts, securityContext }] = spec.containers
  expect(args).toEqual(expect.arrayContaining(['run', '--gossip-join=[fd00::12]:7950', '--sticky']))
  expect(securityContext.privileged).toBeUndefined()
  expect(args).toContain(`--gossip-key-file=${volumeMounts[0].mountPath}`)
  expect(spec.volumes[0].hostPath.path).toBe('/etc/key')

  const [, settings] = await controlPlane(...words, '--systemd')
  const [, options = ''] = /CARILLON_OPTIONS=([^"]*)"/.exec(settings) ?? []
  const key = '--gossip-key-file='
  const others = (list: readonly string[]): readonly string[] => list.filter(item => !item.startsWith(key))
  expect(['run', '--node=$(NODE)', ...others(options.split(' '))]).toEqual(others(args))
  expect(options).toContain(`${key}/etc/key`)
})

it('mounts a client certificate from the host for the health check', async () => {
  const certificate = [
    '--check-cert',
    '/tls/client.crt',
    '--check-key',
    '/tls/client.key',
    '--gossip-key-file',
    '/etc/key',
  ]
  const [, text] = await controlPlane('--address', '192.168.1.10', ...hosts, ...certificate)
  const { spec } = parse(text)
  const [{ args, volumeMounts }] = spec.containers
  const pathOf = (flag: string): string => {
    const inside = args.find((item: string) => item.startsWith(`${flag}=`))?.slice(flag.length + 1)
    const { name } = volumeMounts.find((item: { mountPath: string }) => item.mountPath === inside)
    return spec.volumes.find((item: { name: string }) => item.name === name).hostPath.path
  }
  expect([pathOf('--check-cert'), pathOf('--check-key')]).toEqual(['/tls/client.crt', '/tls/client.key'])
})

it.each([
  [['--address', '192.168.1.10', ...hosts, '--check-key', 'a'], '--check-key requires --check-cert'],
  [
    ['--address', '192.168.1.10', ...hosts, '--check-cert', 'a', '--systemd'],
    '--check-cert cannot be used with --systemd',
  ],
  [hosts, '--address: specify the virtual IP'],
  [['--address', '192.168.1.10', '--hosts', 'one,two'], '--hosts one: expected the IP'],
  [['--address', '192.168.1.10', '--hosts', '192.168.1.11'], '--hosts: list all control plane nodes'],
  [['--address', '192.168.1.11', ...hosts], 'belongs to a node in --hosts'],
])('rejects %j', async (words, why) => {
  const [code, text] = await controlPlane(...words)
  expect([code, text]).toEqual([2, expect.stringContaining(why)])
})
