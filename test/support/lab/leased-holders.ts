import { randomBytes } from 'node:crypto'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { eventually } from '../../support/eventually.ts'
import type { SpeakerLab } from './speaker-lab.ts'

const program = fileURLToPath(new URL('../programs/leased-holder.mjs', import.meta.url))

/** Starts `leased-holder.mjs` on all nodes. Resolves to a function that waits for a leader that holds all VIPs. */
export async function startLeasedHolders(
  lab: SpeakerLab,
  vips: readonly string[],
): Promise<(except?: string) => Promise<string>> {
  const peers = lab.nodes.map(node => lab.address(node)).join()
  const keyFile = await lab.file('gossip.key', randomBytes(32).toString('base64'))
  for (const node of lab.nodes) lab.launch(node, [execPath, program, node, vips.join(), peers, keyFile])
  const holdsAll = (node: string): boolean => lab.log(node).endsWith('holds\n'.repeat(vips.length))
  return except => eventually('a leader', () => lab.nodes.find(node => node !== except && holdsAll(node)))
}
