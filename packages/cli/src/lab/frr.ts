import { existsSync } from 'node:fs'
import { chown, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { execute } from './lab-net.ts'
import type { RouterProgram, RouterTask } from './router-program.ts'

const daemon = (name: string): string => `/usr/lib/frr/${name}`

const user = 'frr'

const bfdd = `bfd
 profile lab
  detect-multiplier 3
  receive-interval 50
  transmit-interval 50
 exit
exit
`

function bgpd({ asn, routerId, neighbours, neighbourAsn }: RouterTask): string {
  const lines = neighbours.flatMap(({ address }) => [
    ` neighbor ${address} remote-as ${neighbourAsn}`,
    ` neighbor ${address} bfd profile lab`,
    ` neighbor ${address} timers connect 1`,
  ])
  const active = neighbours.map(({ address }) => `  neighbor ${address} activate`)
  return `router bgp ${asn}
 bgp router-id ${routerId}
 no bgp ebgp-requires-policy
 no bgp default ipv4-unicast
 bgp bestpath as-path multipath-relax
${lines.join('\n')}
 address-family ipv4 unicast
${active.join('\n')}
  maximum-paths 8
 exit-address-family
 address-family ipv6 unicast
${active.join('\n')}
  maximum-paths 8
 exit-address-family
exit
`
}

/** Waits for a file, up to five seconds. */
async function appears(file: string): Promise<void> {
  const end = performance.now() + 5000
  while (performance.now() < end) {
    if (existsSync(file)) return
    await pause(20)
  }
}

/** FRR: zebra, bfdd and bgpd. */
export const frr: RouterProgram = {
  name: 'FRR',
  commands: ['zebra', 'bfdd', 'bgpd'].map(daemon),
  debian: 'frr',
  user,
  async start(task) {
    const { net, host, folder } = task
    // The daemons drop privileges to their own user, which must be able to create sockets here.
    const { stdout } = await execute('id', ['-u', user])
    await chown(folder, Number(stdout), -1)
    const configurations = { zebra: '', bfdd, bgpd: bgpd(task) }
    for (const [name, text] of Object.entries(configurations)) {
      const file = join(folder, `${name}.conf`)
      await writeFile(file, text)
      const place = ['-i', join(folder, `${name}.pid`), '-z', join(folder, 'zserv'), '--vty_socket', folder]
      const control = name === 'bfdd' ? ['--bfdctl', join(folder, 'bfdd.sock')] : []
      const args = ['-P', '0', '-f', file, ...place, ...control]
      net.spawn(host, daemon(name), args, { stdio: 'ignore' })
      // A daemon that starts before zebra listens retries only after ten seconds.
      if (name === 'zebra') await appears(join(folder, 'zserv'))
    }
  },
}
