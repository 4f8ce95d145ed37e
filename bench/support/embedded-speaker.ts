// `embedded-speaker.js NAME KEY_FILE BIND PEERS VIP [BLOCK_MS]`, with comma-separated peers: a program that embeds a speaker.
import { argv, exit } from 'node:process'
import { createSpeaker } from '@carillon/speaker'

const [name, keyFile, address, peers = '', vip = '', blockMs = '0'] = argv.slice(2)
const speaker = await createSpeaker({ name, keyFile, bind: { address }, peers: peers.split(',') })
speaker.setAddresses([{ address: vip }])
if (Number(blockMs) > 0)
  // Blocks the main thread without using the CPU, which the other hosts of the benchmark share.
  setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(blockMs)), 1)
process.once('SIGTERM', () => void speaker.close().then(() => exit()))
