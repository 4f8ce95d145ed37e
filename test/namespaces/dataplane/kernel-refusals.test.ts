import { execFileSync } from 'node:child_process'
import { chmodSync, rmSync } from 'node:fs'
import { env, execPath } from 'node:process'
import { expect, it } from 'vitest'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { DsrLab } from '../../support/lab/dsr-lab.ts'
import { waitForServer } from '../../support/lab/embedded.ts'
import { expectKernelFault, waitForNoFault } from '../../support/lab/kernel-faults.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

/** Restarts a speaker with an `nft` that adds a rule, which no kernel accepts, to each change of a table. Returns the switch for that. */
async function withRefusingNft(lab: DsrLab, node: string): Promise<(table?: string) => Promise<unknown>> {
  const { speakers } = lab
  const nft = execFileSync('sh', ['-c', 'command -v nft'], { encoding: 'utf8' }).trim()
  const script = `#!/bin/sh
[ "$1" = -f ] || exec ${nft} "$@"
input=$(cat)
table=$(cat "$0.refused" 2>/dev/null)
case "$input" in *"add "*" \${table:-no table} "*) input="$input
add rule ip $table missing accept" ;; esac
echo "$input" | ${nft} -f -
`
  const path = await speakers.file('nft', script)
  chmodSync(path, 0o755)
  await speakers.stop(node)
  await lab.start(node, { env: { ...env, PATH: `${speakers.folder}:${env.PATH}` } })
  return async table => (table ? await speakers.file('nft.refused', table) : rmSync(`${path}.refused`))
}

describeLab('kernel state that the kernel refuses', ['nft', 'conntrack', 'curl'], () => {
  it('a refused DSR update is a fault, and clients reach the new Pods without DSR', async () => {
    await using lab = await DsrLab.build('refused-dsr', 2, 'lan')
    const refuse = await withRefusingNft(lab, 'n01')
    await lab.writePods(['1.1', '2.2'])
    await lab.served('direct', ['1.1', '2.2'], true)

    await refuse('carillon-direct')
    await lab.writePods(['2.1'])
    await lab.served('direct', ['2.1'], false)
    await expectKernelFault(lab.speakers, 'n01', /direct server return \(DSR\): nftables cannot load/)

    await refuse()
    await lab.served('direct', ['2.1'], true)
    await waitForNoFault(lab.speakers, 'n02')
  })

  it('a VIP that a host cannot add to lo fails over, and returns when the host can', async () => {
    const vip = 'fd77::100'
    const nodes = ['node-a', 'node-b']
    await using lab = await SpeakerLab.build('refused-lo', { nodes, manifests: '' })
    for (const node of nodes) await serveWeb(lab.net, node, 8080)
    await lab.net.sysctl('node-a', { 'net.ipv6.conf.lo.disable_ipv6': 1 })
    await lab.start(nodes, ['--address', vip, '--prefer', `${vip}=node-a`])

    await expectKernelFault(lab, 'node-a', /local delivery.*add fd77::100: EACCES.*IPv6 is disabled/)
    await waitForServer(lab, vip, 'node-b\n')

    await lab.net.sysctl('node-a', { 'net.ipv6.conf.lo.disable_ipv6': 0 })
    await waitForServer(lab, vip, 'node-a\n')
    await waitForNoFault(lab, 'node-b')
  })
})

describeLab('a saved ruleset', ['nft', 'conntrack', 'unshare'], () => {
  it('fails doctor if it has the DSR tables, and loads at boot if it is saved as the manual shows', async () => {
    await using lab = await DsrLab.build('saved', 2, 'lan')
    const { speakers } = lab
    await lab.setPods(['2.1'])
    await lab.sh(
      'n01',
      `nft 'table inet filter { chain input { type filter hook input priority 0; tcp dport 23 drop; }; }'`,
    )
    await speakers.net.host('booted')
    const saved = await speakers.file('nftables.conf', '')
    /** Runs a command in a host whose /etc/nftables.conf is `saved`. */
    const run = (host: string, line: string) =>
      speakers.net.exec(host, 'unshare', [
        '-m',
        'sh',
        '-c',
        `mount --bind ${saved} /etc/nftables.conf && ${line}`,
      ])
    const diagnosis = async () => {
      const { stdout } = await run('n01', `env -u KUBERNETES_SERVICE_HOST ${execPath} ${bin} doctor --json`)
      return JSON.parse(stdout).findings.find(
        ({ subject }: { subject: string }) => subject === 'saved ruleset',
      )
    }

    await run('n01', 'nft list ruleset > /etc/nftables.conf')
    expect((await run('booted', 'nft -f /etc/nftables.conf')).code).toBe(1)
    expect(await diagnosis()).toMatchObject({
      result: 'error',
      message: expect.stringMatching(/^\/etc\/nftables.conf:\d+ has the table carillon-direct/),
    })

    await run('n01', snippets('docs/operations/troubleshooting.md', 'Saving the nftables ruleset').join())
    expect(await diagnosis()).toMatchObject({ result: 'ok' })
    const { stdout } = await run('booted', 'nft -f /etc/nftables.conf && nft list tables')
    expect(stdout).toBe('table inet filter\n')
  })
})
