const session = 'packages/bgp/src/session/session.ts'
const retention = 'packages/bgp/src/session/route-retention.ts'

/** @type {import('./mutant.mjs').MutantSet} */
export const sessions = {
  name: 'sessions',
  tests: ['packages/bgp/src/session/'],
  mutants: [
    {
      id: 'B1',
      bug: 'a restart withdraws no routes from a peer without graceful restart',
      file: session,
      from: ' && state.negotiated.gracefulRestart !== undefined',
      to: '',
    },
    {
      id: 'B2',
      bug: 'a graceful restart sends a NOTIFICATION, so the peer drops the routes',
      file: session,
      from: 'keep ? undefined : notificationFor(reason)',
      to: 'notificationFor(reason)',
    },
    {
      id: 'B3',
      bug: 'BFD closes before the BGP session does',
      file: session,
      from: 'this.#ended = true',
      to: 'this.#ended = true; this.#bfd.close()',
    },
    {
      id: 'B4',
      bug: 'a BFD failure does not end the session',
      file: session,
      from: "this.#main.handle({ type: 'abort', reason, notification: notification('cease', 'bfdDown') })",
      to: '',
    },
    {
      id: 'B5',
      bug: "after a BFD failure, a routed VIP ends before the peer's detection time",
      file: retention,
      from: 'unnoticedMs = bfd?.peerDetectionMs ?? holdMs',
      to: 'unnoticedMs = 0',
    },
    {
      id: 'B6',
      bug: "after a lost session, a routed VIP ends before the peer's hold time",
      file: retention,
      from: 'this.#clock.now() + unnoticedMs + restartMs',
      to: 'this.#clock.now() + restartMs',
    },
  ],
}
