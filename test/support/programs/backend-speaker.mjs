// `backend-speaker.mjs NODE FILE LOG KEY_FILE PEER...` announces a VIP with its own health check for each backend in the file of
// backends.mjs. It appends "ADDRESS NODE" to LOG for each acquisition.
import { appendFileSync, readFileSync } from 'node:fs'
import { createSpeaker } from '@carillon/speaker'

const [name, file, log, keyFile, ...peers] = process.argv.slice(2)
/** @type {{ address: string, port: number }[]} */
const backends = JSON.parse(readFileSync(file, 'utf8'))

const speaker = await createSpeaker({ name, peers, keyFile, profile: 'lan' })
speaker.on('acquired', ({ address, again }) => {
  if (!again) appendFileSync(log, `${address} ${name}\n`)
})
speaker.setAddresses(
  backends.map(({ address, port }) => ({ address, healthCheck: `tcp://127.0.0.1:${port}` })),
)
