import { join } from 'node:path'
import { birdControl } from '@carillon/cli/unstable'
import type { AnycastLab, HostSpeaker } from '../../../test/support/peers/anycast/anycast-lab.ts'
import { addressOf, type Host, site } from '../../../test/support/peers/anycast/site.ts'
import type { SessionOptions } from './events.ts'

/**
 * Switches BIRD's route as Carillon's default health check does: it connects every second, and acts on the second equal result in a
 * row. The argument is BIRD's control socket.
 */
const healthScript = `
applied=enable
previous=enable
while sleep 1; do
  if : </dev/tcp/127.0.0.1/80; then wanted=enable; else wanted=disable; fi
  if [ $wanted = $previous ] && [ $wanted != $applied ]; then
    birdc -s "$1" $wanted vip && applied=$wanted
  fi
  previous=$wanted
done`

/** The hold time and the BFD intervals are Carillon's defaults. Other timers are BIRD's. */
const configOf = (
  host: Host,
  routerAs: number,
  { bfd, gracefulRestart, holdTimeSeconds = 90, reconnectsSoon }: SessionOptions,
): string => `
router id ${addressOf(host)};
protocol device { }
protocol bfd { interface "eth0" { interval 300 ms; multiplier 3; }; }
protocol static vip { ipv4; route ${site.vip}/32 blackhole; }
protocol bgp upstream {
  local as ${site.hostAs};
  neighbor ${site.gateway} as ${routerAs};
  direct;
  hold time ${holdTimeSeconds};
  ${reconnectsSoon ? 'error wait time 1, 2; connect retry time 1;' : ''}
  bfd ${bfd ? 'on' : 'off'};
  graceful restart ${gracefulRestart ? 'on' : 'aware'};
  ipv4 { import none; export all; };
}
`

const socketOf = (lab: AnycastLab, host: Host): string => join(lab.folder, `${host}.ctl`)

/** BIRD with a health script. The VIP is on `lo` permanently. */
export const birdHost = (options: SessionOptions): HostSpeaker => ({
  async start(lab, host) {
    const socket = socketOf(lab, host)
    const isRestart = lab.processes.has(host)
    const file = await lab.file(`${host}.conf`, configOf(host, lab.routerAs, options))
    if (!isRestart) {
      await lab.net.serve(host, [site.vip])
      lab.launch(host, ['bash', '-c', healthScript, 'health', socket], { name: `health ${host}` })
    }
    lab.launch(host, ['bird', '-f', '-c', file, '-s', socket, ...(isRestart ? ['-R'] : [])])
  },
  async stopForRestart(lab, host) {
    await birdControl(socketOf(lab, host), 'graceful restart')
    await lab.exited(host)
  },
})
