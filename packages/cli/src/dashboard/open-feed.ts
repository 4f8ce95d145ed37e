import { randomBytes } from 'node:crypto'
import { systemClock } from '@carillon/runtime'
import type { SpeakerNode } from '@carillon/speaker/unstable'
import { Feed, type FeedOptions } from './feed.ts'
import type { Timeline } from './timeline.ts'

/** Makes the dashboard's feed for a node. */
export function openFeed(
  { speaker, reports, cluster }: SpeakerNode,
  timeline: Timeline,
  source: Pick<FeedOptions, 'status' | 'warnings' | 'trouble' | 'arePoolsGenerated' | 'kubernetesSnapshot'>,
): Feed {
  return new Feed({
    speaker,
    timeline,
    reports,
    clock: systemClock,
    epoch: randomBytes(6).toString('hex'),
    ...(cluster && { gossip: cluster }),
    ...source,
  })
}
