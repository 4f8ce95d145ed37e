import type { Parser } from './parser.ts'
import { apiServerParsers } from './parsers/api-server.ts'
import { configurationParsers } from './parsers/configuration.ts'
import { gossipParsers } from './parsers/gossip.ts'
import { groupParsers } from './parsers/group.ts'
import { kernelParsers } from './parsers/kernel.ts'
import { kubernetesParsers } from './parsers/kubernetes.ts'
import { programParsers } from './parsers/program.ts'
import { resourceParsers } from './parsers/resources.ts'
import { routingParsers } from './parsers/routing.ts'
import { segmentParsers } from './parsers/segment.ts'

/** All fuzz targets. */
export const parsers: readonly Parser[] = [
  ...gossipParsers,
  ...routingParsers,
  ...segmentParsers,
  ...resourceParsers,
  ...kubernetesParsers,
  ...apiServerParsers,
  ...programParsers,
  ...groupParsers,
  ...kernelParsers,
  ...configurationParsers,
]
