import { removeTunnel } from '@carillon/sockets/unstable'
import { runNft } from '../nft/run-nft.ts'
import { noDirectRules } from './rules/syntax.ts'
import { tunnels } from './tunnels.ts'

/** Removes the rules and tunnels of a speaker that was killed. */
export async function removeDirectReturn(): Promise<void> {
  await runNft(noDirectRules)
  for (const { device } of Object.values(tunnels)) await removeTunnel(device)
}
