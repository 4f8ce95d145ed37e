import type { SpeakerStatus } from '@carillon/core'
import { CarillonError, type Endpoint, formatEndpoint } from '@carillon/runtime'
import { fetchStatus, type GetStatus, statusPath } from '../client.ts'
import type { Options } from '../command-line/flags/flag.ts'
import { eventsAt, eventsPath, type FollowEvents, readEvents } from '../follow-events.ts'
import type { Printer } from '../terminal.ts'
import { Kubectl } from './kubectl.ts'
import { chooseSpeaker, openPort, type Pod } from './speaker-pod.ts'

/** Which speaker to query, and how to reach it. */
export const podFlags = {
  namespace: {
    short: 'n',
    value: '<name>',
    description: 'namespace of the speakers',
    default: 'metallb-system',
  },
  selector: {
    short: 'l',
    value: '<labels>',
    description: 'label selector of the speaker Pods',
    default: 'carillon.io/process=speaker',
  },
  node: { value: '<name>', description: 'query the speaker on this node (default: any ready speaker)' },
  podPort: {
    value: '<port>',
    description: 'Pod port for the API server to proxy to (default: detected)',
    type: 'count',
    min: 1,
  },
  kubeconfig: { value: '<file>', description: 'as for kubectl' },
  context: { value: '<name>', description: 'as for kubectl' },
  as: { value: '<user>', description: 'as for kubectl' },
} as const

export type PodOptions = Options<typeof podFlags>

/** Default port of a speaker on loopback. */
const loopbackPort = 7472

const flagsOf = ({ kubeconfig, context, as }: PodOptions): readonly string[] => [
  ...(kubeconfig === undefined ? [] : [`--kubeconfig=${kubeconfig}`]),
  ...(context === undefined ? [] : [`--context=${context}`]),
  ...(as === undefined ? [] : [`--as=${as}`]),
]

/**
 * Queries the speaker in a pod: through the API server's proxy if the pod has an open port, else by port
 * forwarding. The pod is chosen once. Throws `NO_SPEAKER`, `BAD_ANSWER` or `KUBECTL_FAILED`.
 */
export function podSpeaker(options: PodOptions): GetStatus {
  const kubectl = new Kubectl(flagsOf(options))
  let route: Promise<Route> | undefined
  return async of => {
    route ??= findRoute(kubectl, options)
    const found = await route
    if ('port' in found) return fetchStatus(found, of)
    return parse(await kubectl.run('get', '--raw', `${found.base}${statusPath(of)}`), found.pod)
  }
}

/**
 * Follows the events of the speaker in a Pod. Each call selects a Pod again, as the previous Pod may have
 * been deleted. Throws `NO_SPEAKER`, `BAD_ANSWER` or `KUBECTL_FAILED`.
 */
export function podEvents(options: PodOptions): FollowEvents {
  const kubectl = new Kubectl(flagsOf(options))
  return async function* listen(last, signal) {
    const found = await findRoute(kubectl, options, signal)
    if ('port' in found) yield* eventsAt(formatEndpoint(found))(last, signal)
    else
      yield* readEvents(kubectl.stream(signal, 'get', '--raw', `${found.base}${eventsPath(last)}`), found.pod)
  }
}

/** How a speaker is reached: by a proxy path of the API server, or by a forwarded port. */
type Route = { readonly pod: string; readonly base: string } | Endpoint

/** Runs `carillon doctor` in a speaker Pod, because it examines the node. Throws `NO_SPEAKER` or `KUBECTL_FAILED`. */
export async function podDoctor(
  options: PodOptions & { readonly json?: boolean; readonly all?: boolean },
  terminal: Printer,
): Promise<number> {
  const kubectl = new Kubectl(flagsOf(options))
  const { metadata } = await findPod(kubectl, options)
  const command = [
    'carillon',
    'doctor',
    ...(options.json ? ['--json'] : []),
    ...(options.all ? ['--all'] : []),
  ]
  const { output, code } = await kubectl.exec(options.namespace, metadata.name, command)
  if (options.json) terminal.json(JSON.parse(output))
  else terminal.print(output.trimEnd().split('\n'))
  return code
}

async function findPod(kubectl: Kubectl, { namespace, selector, node }: PodOptions): Promise<Pod> {
  const text = await kubectl.run(
    'get',
    'pods',
    '--namespace',
    namespace,
    '--selector',
    selector,
    '--output=json',
  )
  const { items } = JSON.parse(text) as { readonly items: readonly Pod[] }
  return chooseSpeaker(items, `namespace ${namespace}, ${selector}`, node)
}

/** A forwarded port stays open until the signal is aborted. */
async function findRoute(kubectl: Kubectl, options: PodOptions, signal?: AbortSignal): Promise<Route> {
  const { namespace } = options
  const chosen = await findPod(kubectl, options)
  const { name: pod } = chosen.metadata
  const port = options.podPort ?? openPort(chosen)
  if (port !== undefined) return { pod, base: `/api/v1/namespaces/${namespace}/pods/${pod}:${port}/proxy` }
  return { address: '127.0.0.1', port: await kubectl.forward(namespace, pod, loopbackPort, signal) }
}

function parse(text: string, pod: string): SpeakerStatus {
  try {
    return JSON.parse(text) as SpeakerStatus
  } catch (error) {
    throw new CarillonError(
      'BAD_ANSWER',
      `the pod ${pod} did not return a valid speaker response`,
      { pod },
      { cause: error },
    )
  }
}
