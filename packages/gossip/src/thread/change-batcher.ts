import type { Clock } from '@carillon/runtime'
import { coalesce } from '@carillon/runtime/unstable'
import { BurstThrottle } from '../burst-throttle.ts'
import type { LocalMember } from '../local-member.ts'
import type { ChangeBatch, SerializedEvent } from './protocol.ts'

/** Events that only signal a change of the member table, so that one of each kind suffices for a batch. */
const isSignal = (name: string): boolean => name === 'membership:changed' || name === 'meta:changed'

/** Events about peers, which may wait during a burst. The others concern this node or carry user messages. */
const canWait = (name: string): boolean => isSignal(name) || name === 'state' || name.startsWith('member:')

/**
 * Batches the changes and events of a member in the network worker. One packet causes at most one message to the
 * main thread, and so does a burst of changes to the member table.
 */
export class ChangeBatcher {
  readonly #post: (changes: ChangeBatch) => void
  readonly #throttle: BurstThrottle
  #member: LocalMember | undefined
  /** Names of the members that the main thread knows. */
  readonly #known = new Set<string>()
  readonly #changed = new Set<string>()
  #events: SerializedEvent[] = []
  #isUrgent = false

  constructor(clock: Clock, post: (changes: ChangeBatch) => void) {
    this.#post = post
    // A single failure takes up to three runs: a suspicion, its confirmation and the failure report.
    this.#throttle = new BurstThrottle({
      clock,
      freeRuns: 3,
      members: () => this.#known.size,
      run: () => this.flush(),
    })
  }

  /** Sends the initial state and starts sending changes. */
  open(member: LocalMember): void {
    this.#member = member
    this.#send(member)
  }

  recordChanged(name: string): void {
    this.#changed.add(name)
    this.#schedule()
  }

  event(event: SerializedEvent): void {
    const [name] = event
    if (isSignal(name)) this.#events = this.#events.filter(([earlier]) => earlier !== name)
    this.#events.push(event)
    this.#isUrgent ||= !canWait(name)
    this.#schedule()
  }

  /** Sends the pending changes now. */
  flush(): void {
    this.#throttle.cancel()
    if (this.#member && this.#changed.size + this.#events.length > 0) this.#send(this.#member)
  }

  readonly #schedule = coalesce(() =>
    this.#isUrgent
      ? this.flush()
      : this.#throttle.request(this.#events.some(([name]) => name === 'member:dead')),
  )

  #send(member: LocalMember): void {
    this.#isUrgent = false
    for (const name of this.#changed) if (member.member(name)) this.#known.add(name)
    const members = [...this.#changed].flatMap(name => member.member(name) ?? [])
    const reaped =
      this.#known.size === member.size ? [] : [...this.#known].filter(name => !member.member(name))
    for (const name of reaped) this.#known.delete(name)
    const events = this.#events
    this.#events = []
    this.#changed.clear()
    const { local, nameConflictWinner } = member
    this.#post({ members, reaped, standing: member.standing(), local, nameConflictWinner, events })
  }
}
