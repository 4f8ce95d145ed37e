// The reasons that a node publishes by gossip, with their recognizers. Gossip carries only the text of a reason,
// and speakers of every version recognize these texts, so they are wire format: never reword them.

/** The signs that a Kubernetes node cannot forward, root causes first. Each is published as a failing health check. */
export const forwardingSigns = {
  apiServer: 'it has lost the API server, which its peers still reach',
  notReady: 'its Node is not Ready',
  kubeProxy: 'its kube-proxy has stopped answering on port 10256',
  booting: 'its Pod network does not work yet after the boot',
} as const

/** A key of `forwardingSigns`. */
export type ForwardingSign = keyof typeof forwardingSigns

/** Peers may get only the first 30 characters of a reason. */
const signPrefixes = Object.entries(forwardingSigns).map(
  ([sign, text]) => [sign as ForwardingSign, text.slice(0, 30)] as const,
)

/** The sign that the reason of a failing check stands for, if any. */
export const signOf = (why: string | undefined): ForwardingSign | undefined =>
  signPrefixes.find(([, prefix]) => why?.startsWith(prefix))?.[0]

/** Whether the reason of a failing check is only a suspicion, so that the node may well serve its VIPs. */
export const isForwardingSign = (why: string | undefined): boolean => signOf(why) !== undefined

const isolatedPrefix = 'it hears no other node'

/** Why an isolated node is ineligible. */
export const isolatedReason = `${isolatedPrefix}, and is configured to stay silent when isolated`

/** Whether a role is unavailable because its node is isolated. */
export const isIsolatedReason = (why: string): boolean => why.startsWith(isolatedPrefix)

/** The Linux capability whose absence makes a role unavailable, if the reason names one. */
export const missingCapabilityIn = (why: string): string | undefined => /\bCAP_[A-Z_]+/.exec(why)?.[0]

/** A refusal of the kernel. It is published as a failing health check, although the node may have no check. */
export const kernelRefusalReason = (feature: string): string => `the kernel refuses ${feature}`

/** Whether the reason of a failing check is a `kernelRefusalReason`. */
export const isKernelRefusalReason = (why: string): boolean => why.startsWith(kernelRefusalReason(''))

/** The reason of a failing check whose backend has answered, for each kind of probe. */
export const answerReasons = {
  http: (url: string, status: number): string => `${url} answers ${status}`,
  command: (program: string, code: number): string => `${program} exited with code ${code}`,
  tcp: (host: string, port: number): string => `port ${port} of ${host} refuses connections`,
  grpc: (host: string, port: number, verb: 'answers' | 'reports', detail: string): string =>
    `gRPC on port ${port} of ${host} ${verb} ${detail}`,
} as const

const answers: readonly RegExp[] = [
  / answers \d{3}$/,
  / exited with code \d/,
  /^port \d+ of \S+ refuses connections$/,
  /^gRPC on port \d+ of \S+ (?:answers|reports) /,
]

/**
 * Whether a published reason is one of `answerReasons`, as that of a database replica. For a leased VIP, that is the
 * normal state of every host but one. Only for reports: a holder is demoted by the result of its probe.
 */
export const isDeclined = (why: string | undefined): boolean =>
  why !== undefined && answers.some(answer => answer.test(why))
