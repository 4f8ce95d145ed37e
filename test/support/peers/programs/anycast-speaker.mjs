// `anycast-speaker.mjs SETTINGS` embeds a speaker. SETTINGS is JSON with the options of createSpeaker, and with `bgp` and `addresses` as in
// the configuration file. SIGTERM closes the speaker, SIGQUIT closes it for a restart, and SIGUSR2 blocks the main thread for five seconds.
import { bgp, createSpeaker } from '@carillon/speaker'

const { bgp: routers, addresses, ...options } = JSON.parse(process.argv[2])
const speaker = await createSpeaker({ ...options, announcers: [bgp(routers)] })
speaker.setAddresses(addresses)

process.on('SIGTERM', () => speaker.close().then(() => process.exit()))
process.on('SIGQUIT', () => speaker.close({ restart: true }).then(() => process.exit()))
process.on('SIGUSR2', () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000)
  process.stdout.write('resumed\n')
})
