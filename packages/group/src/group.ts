import { inspect } from 'node:util'
import type { Gossip, KeyFile } from '@carillon/gossip'
import { CarillonError, type Clock, type Logger, type MembershipState } from '@carillon/runtime'
import { checkKnownOptions, within } from '@carillon/runtime/unstable'
import { EventEmitter } from 'eventemitter3'
import { ArgumentChecks } from './argument-checks.ts'
import {
  checkHandOverOptions,
  checkLeadOptions,
  type HandOverOptions,
  type LeadOptions,
} from './elections/election-options.ts'
import type { Elections } from './elections/elections.ts'
import { LeaderWatch } from './elections/leader-watch.ts'
import type { DataOf, GroupSchema, MessageOf, RequestName, RequestOf, ResponseOf } from './group-schema.ts'
import { checkData, type MemberData } from './members/member-data.ts'
import type { MemberList } from './members/member-list.ts'
import { type GroupMember, MemberWatch } from './members/member-watch.ts'
import { Messaging } from './messages/messaging.ts'
import type { AnswerHandler } from './messages/request-handlers.ts'
import type { AskOptions, GroupResponses } from './messages/requests.ts'
import type { ContextPropagation } from './messages/tracing.ts'
import type { QuorumStatus } from './quorum/quorum.ts'
import { ReadinessGate } from './tasks/readiness-gate.ts'
import type { LeaderTask } from './tasks/task.ts'
import { usualStopMs } from './tasks/task-runner.ts'
import type { Transport } from './transport.ts'

/** Events of a group. */
export interface GroupEvents<Schema extends GroupSchema = GroupSchema> {
  /** The member list or a member's data or readiness has changed. Keys may have new owners. */
  'members:changed': (members: readonly GroupMember<Schema>[]) => void
  /** A member has joined. Emitted once its data has arrived, or several requests for the data have failed. */
  'member:join': (member: GroupMember<Schema>) => void
  /** A member has left or failed. */
  'member:leave': (member: GroupMember<Schema>) => void
  /** A task has a new leader, or none (undefined). Covers the tasks passed to `lead` or `leader`. */
  'leader:changed': (task: string, leader: string | undefined) => void
  /** This member's membership state has changed, for example to `isolated` because no peer responds. */
  'standing:changed': (standing: MembershipState) => void
  /** A message from another member, or from this member to itself. Buffered while there is no listener. */
  message: (message: MessageOf<Schema>, from: string) => void
}

interface GroupComponents {
  readonly name: string
  readonly gossip: Gossip
  readonly transport: Transport
  readonly memberList: MemberList
  readonly elections: Elections
  readonly keyFile: KeyFile | undefined
  readonly propagation: ContextPropagation | undefined
  readonly stopTimeoutMs: number | undefined
  readonly clock: Clock
  readonly random: () => number
  readonly log: Logger
}

/** The error message for a duplicate member name. `address` belongs to the other member. */
export const duplicateNameMessage = (name: string, address: string): string =>
  `duplicate member name: ${name} is already in use at ${address}; choose a unique name`

/** A group of processes with gossip membership, sharding, leader election and messaging. Created by `join`. */
export class Group<Schema extends GroupSchema = GroupSchema>
  extends EventEmitter<GroupEvents<Schema>>
  implements AsyncDisposable
{
  /** The name of this member. */
  readonly name: string
  readonly #components: GroupComponents
  readonly #checks: ArgumentChecks
  readonly #messaging: Messaging
  readonly #candidacies: ReadinessGate
  readonly #leaders: LeaderWatch
  readonly #members: MemberWatch
  #left: Promise<void> | undefined

  /** @internal */
  constructor(components: GroupComponents) {
    super()
    this.#components = components
    this.name = components.name
    const { gossip, memberList, elections, log } = components
    this.#checks = new ArgumentChecks(log)
    this.#messaging = new Messaging({
      ...components,
      hasListener: () => this.listenerCount('message') > 0,
      deliver: (message, from) => this.#emitSafely('message', message, from),
    })
    this.#candidacies = new ReadinessGate(memberList.isReady, log, components.clock)
    this.#leaders = new LeaderWatch(elections, (task, leader) =>
      this.#emitSafely('leader:changed', task, leader),
    )
    this.#members = new MemberWatch(memberList, {
      changed: members => this.#emitSafely('members:changed', members),
      joined: member => this.#emitSafely('member:join', member),
      left: member => this.#emitSafely('member:leave', member),
    })
    elections.events.on('changed', keys => this.#leaders.check(keys))
    gossip.on('standing:changed', standing => this.#emitSafely('standing:changed', standing))
    gossip.on('stalled', () => elections.onStall())
    gossip.on('name:taken', address => log.error({ address }, duplicateNameMessage(this.name, address)))
  }

  /** The live members, sorted by name. Includes this member unless its name is a duplicate. */
  get members(): readonly GroupMember<Schema>[] {
    return this.#members.current as readonly unknown[] as readonly GroupMember<Schema>[]
  }

  /** Whether this member is ready. See `setReady`. */
  get ready(): boolean {
    return this.#components.memberList.isReady
  }

  /**
   * Sets this member's readiness. An unready member is listed, and sends and receives messages and requests, but
   * owns no keys and leads no tasks. While the group contains a release without readiness, unready members keep
   * their keys, so that all members agree on the owners. Has no effect after `leave`.
   *
   * @returns a promise that resolves once the tasks that this call aborts have stopped
   */
  setReady(ready: boolean): Promise<void> {
    if (typeof ready !== 'boolean') throw new TypeError(`setReady takes true or false, not ${inspect(ready)}`)
    if (this.#left) return Promise.resolve()
    const stopped = this.#candidacies.setReady(ready)
    if (ready !== this.ready) this.#components.memberList.publish({ isReady: ready })
    queueMicrotask(() => this.#messaging.handlers.flush())
    return stopped
  }

  /** Replaces this member's `data` with a copy of the argument. All members emit `members:changed`. Has no effect after `leave`. */
  setData(data: DataOf<Schema>): void {
    checkData(data)
    if (!this.#left) this.#components.memberList.publishData(data as MemberData)
  }

  /** Undefined without the `quorum` option. `quorum.ready` is a boolean, for a readiness probe; `waitForQuorum` is the promise. */
  get quorum(): QuorumStatus | undefined {
    return this.#components.elections.quorum?.status()
  }

  /**
   * Resolves once `quorum.ready` is true. In a rolling restart, await it before you stop the next member. Rejects with the reason
   * of `signal`, with an `AbortError` after `leave`, and with a `TypeError` without the `quorum` option.
   */
  async waitForQuorum(options: { readonly signal?: AbortSignal | undefined } = {}): Promise<void> {
    checkKnownOptions('waitForQuorum', options, ['signal'])
    const { quorum } = this.#components.elections
    if (!quorum) throw new TypeError('waitForQuorum requires the option quorum')
    await quorum.untilReady(options.signal)
  }

  /** The group itself, for consistency with the classes that have an `events` emitter. */
  get events(): this {
    return this
  }

  /**
   * The membership state, which indicates whether this member's view is reliable. `isolated`: no peer
   * responds; after 1.5 s this member treats all peers as failed and continues alone. `paused`: the process
   * was paused, and peers may have taken over.
   */
  get standing(): MembershipState {
    return this.#components.gossip.standing()
  }

  /**
   * The owner of a key, by rendezvous hashing. Members with the same member list agree on the owner. When a member
   * fails or joins, only its own keys move. Empty if no member is ready, or if this member has a duplicate
   * name and no peers.
   *
   * @example
   * ```ts
   * import { join } from 'carillon'
   *
   * const group = await join({ peers: ['10.0.0.2'], keyFile: 'gossip.key' })
   * if (group.owner('customer-42') === group.name) console.log('the customer is ours')
   * ```
   */
  owner(key: string): string {
    this.#checks.key(key)
    return this.#components.memberList.placement.first(key) ?? ''
  }

  /** The first `count` members in a key's failover order, starting with the owner. */
  owners(key: string, count: number): readonly string[] {
    this.#checks.key(key)
    return this.#components.memberList.placement.order(key).slice(0, count)
  }

  /**
   * Enters the leader election for a task. The leader runs the task.
   *
   * - If the leader fails, the next leader starts the task from the beginning.
   * - If the task returns, it is complete, and does not run again until its leader leaves or fails.
   * - If the task throws, another member starts it. This member becomes a candidate again after five seconds.
   * - If the task throws `TokenRefused`, it restarts, on any member, with a higher token than the store has seen.
   * - When `signal` is aborted, return promptly: the next leader is waiting, or has already started.
   *
   * Throws `GROUP_LEFT` after `leave`.
   *
   * @returns a function that withdraws from the election, and resolves once the task has stopped
   * @example
   * ```ts
   * import { once } from 'node:events'
   * import { join } from 'carillon'
   *
   * const group = await join({ peers: ['10.0.0.2'], keyFile: 'gossip.key' })
   * group.lead('mail-queue', async ({ signal, token }) => {
   *   console.log('this member leads, with the token', token)
   *   await once(signal, 'abort')
   * })
   * ```
   */
  lead(task: string, run: LeaderTask, options: LeadOptions = {}): () => Promise<void> {
    if (typeof task !== 'string' || task === '')
      throw new TypeError(`lead takes the name of a task, such as 'mail-queue', not ${inspect(task)}`)
    if (typeof run !== 'function')
      throw new TypeError(
        `lead('${task}', …) takes the function to run while this member leads, not ${inspect(run)}`,
      )
    checkLeadOptions(options)
    if (this.#left) throw this.#leftError()
    const { elections } = this.#components
    const withdraw = this.#candidacies.add(task, current => elections.lead(task, run, current), options)
    this.#leaders.watch(task)
    return withdraw
  }

  /**
   * Changes this member's `priority` for a task, for example with its replication lag. A sticky leader stays. Throws
   * `NOT_CANDIDATE` before `lead`. Has no effect after `leave`.
   */
  setPriority(task: string, priority: number): void {
    checkLeadOptions({ priority: priority ?? Number.NaN })
    if (this.#left) return
    this.#components.elections.setPriority(task, priority)
    this.#candidacies.setPriority(task, priority)
  }

  /**
   * Passes a task that this member leads to another candidate, which keeps it as if it were sticky. This member
   * remains a candidate. Resolves once the task has stopped, so the task itself must not await the result.
   *
   * Rejects with `NOT_LEADER`, `NO_SUCCESSOR` or `GROUP_LEFT`, and the task continues. With `leases`, the other
   * candidates are unknown: this member releases the Lease, and stays out of the election for five seconds.
   */
  async handOver(task: string, options: HandOverOptions = {}): Promise<void> {
    checkHandOverOptions(options)
    if (this.#left) throw this.#leftError()
    this.#checks.task(task)
    await this.#components.elections.handOver(task, options)
  }

  /** The leader of a task, as seen by this member. */
  leader(task: string): string | undefined {
    this.#checks.task(task)
    return this.#leaders.watch(task)
  }

  /**
   * Sends a JSON-serializable message to a member. Resolves to true once the member has passed it to a `message`
   * listener, or has buffered it for the first listener. Resolves to false if that buffer is full (10,000
   * messages or 8 MB), after ten seconds without an acknowledgement, if the member is down, or if this member has
   * left. Messages to one member arrive in order and without duplicates. Rejects with `MESSAGE_TOO_LARGE` above
   * 20 MB.
   */
  send(member: string | GroupMember<Schema>, message: MessageOf<Schema>): Promise<boolean> {
    this.#checks.payload('message', message)
    return this.#messaging.send(nameOf(member), message)
  }

  /** Sends a message to every other member. Resolves to false if any `send` does, or if this member has left. */
  async broadcast(message: MessageOf<Schema>): Promise<boolean> {
    if (this.#left) return false
    const sent = await Promise.all(
      this.#components.memberList.peers.map(({ name }) => this.send(name, message)),
    )
    return sent.every(Boolean)
  }

  /**
   * Sends a request to a member, and resolves to the result of its `answer` handler. Rejects with `NO_ANSWER` if the
   * member is down or the request times out, `ANSWER_FAILED` if the handler throws, and `GROUP_LEFT` after `leave`.
   *
   * @example
   * ```ts
   * import { join } from 'carillon'
   *
   * const group = await join({ peers: ['10.0.0.2'], keyFile: 'gossip.key' })
   * const sizes = new Map([['customer-42', 7]])
   * group.answer((customer: string) => sizes.get(customer) ?? 0)
   *
   * const size = await group.ask<number>(group.owner('customer-42'), 'customer-42', { timeoutMs: 1000 })
   * console.log(size)
   * ```
   */
  async ask<Answer = unknown>(
    member: string | GroupMember<Schema>,
    question: unknown,
    options: AskOptions = {},
  ): Promise<Answer> {
    if (this.#left) throw this.#leftError()
    this.#checks.askOptions('ask', options)
    this.#checks.payload('question', question)
    return (await this.#messaging.requests.ask(nameOf(member), undefined, question, options)) as Answer
  }

  /**
   * Sets the handler for requests sent with `ask`, including this member's own. Replaces the previous handler. As
   * with `handle`, early requests wait for the handler.
   */
  answer<Question = unknown>(handler: AnswerHandler<Question>): void {
    this.#checks.answerHandler(handler)
    this.#messaging.handlers.set(undefined, handler as AnswerHandler)
  }

  /**
   * Sends a named request to a member, and resolves to the result of the handler that the member has set with
   * `handle`. Rejects like `ask`. The `cause` of `ANSWER_FAILED` is a copy of the handler's error with its `name`,
   * `code` and `details`; the code is also in `details.code`.
   *
   * @example
   * ```ts
   * import { join } from 'carillon'
   *
   * const group = await join<{ requests: { size: (customer: string) => number } }>({ keyFile: 'gossip.key' })
   * group.handle('size', customer => customer.length)
   *
   * console.log(await group.request(group.owner('customer-42'), 'size', 'customer-42'))
   * const { responses, errors } = await group.requestAll('size', 'customer-42', { timeoutMs: 1000 })
   * console.log(responses.size, 'members responded; failed:', [...errors.keys()])
   * ```
   */
  async request<Name extends RequestName<Schema>>(
    member: string | GroupMember<Schema>,
    name: Name,
    request: RequestOf<Schema, Name>,
    options: AskOptions = {},
  ): Promise<ResponseOf<Schema, Name>> {
    checkRequestName(name)
    if (this.#left) throw this.#leftError()
    this.#checks.askOptions('request', options)
    this.#checks.payload('request', request)
    return (await this.#messaging.requests.ask(nameOf(member), name, request, options)) as ResponseOf<
      Schema,
      Name
    >
  }

  /**
   * Sends a named request to all live members, including this member and unready ones. Resolves once each member
   * has responded, failed or timed out. Rejects if `signal` is aborted, and with `GROUP_LEFT` after `leave`.
   */
  async requestAll<Name extends RequestName<Schema>>(
    name: Name,
    request: RequestOf<Schema, Name>,
    options: AskOptions = {},
  ): Promise<GroupResponses<ResponseOf<Schema, Name>>> {
    checkRequestName(name)
    if (this.#left) throw this.#leftError()
    this.#checks.askOptions('requestAll', options)
    this.#checks.payload('request', request)
    return (await this.#messaging.requests.askAll(name, request, options)) as GroupResponses<
      ResponseOf<Schema, Name>
    >
  }

  /**
   * Sets the handler for the requests with this name. Replaces the previous handler. While this member is not ready,
   * and for five seconds after `join`, up to 10,000 requests or 8 MB wait for their handler. Otherwise a request
   * without a handler fails immediately.
   */
  handle<Name extends RequestName<Schema>>(
    name: Name,
    handler: (
      request: RequestOf<Schema, Name>,
      from: string,
    ) => ResponseOf<Schema, Name> | PromiseLike<ResponseOf<Schema, Name>>,
  ): void {
    checkRequestName(name)
    if (typeof handler !== 'function')
      throw new TypeError(`handle('${name}', …) takes the function that responds, not ${inspect(handler)}`)
    this.#messaging.handlers.set(name, handler as AnswerHandler)
  }

  static {
    // eventemitter3 has no `newListener` event.
    for (const method of ['on', 'addListener', 'once'] as const)
      Group.prototype[method] = function (this: Group, event, listener, context) {
        if (event === 'message') this.#messaging.inbox.flushSoon()
        EventEmitter.prototype[method].call(this, event, listener as () => void, context)
        return this
      }
  }

  /**
   * Stops this member's tasks and leaves the group, so that peers take over immediately. Waits up to `stopTimeoutMs`
   * for the tasks, and logs the names of any that are still running. Within that time, a voter also waits for a restarted
   * voter that the leader needs in its place. Leaving then takes at most two more seconds.
   */
  leave(): Promise<void> {
    this.#left ??= this.#leave()
    return this.#left
  }

  /** The same as `leave()`. */
  close(): Promise<void> {
    return this.leave()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.leave()
  }

  async #leave(): Promise<void> {
    const {
      elections,
      gossip,
      memberList,
      keyFile,
      clock,
      log,
      stopTimeoutMs = usualStopMs,
    } = this.#components
    this.#messaging.requests.close(this.#leftError())
    this.#candidacies.close()
    await within(clock, stopTimeoutMs, elections.leave())
    const tasks = elections.close()
    if (tasks.length > 0)
      log.error(
        { tasks },
        'leaving the group while tasks are still running; a task must return when its signal is aborted',
      )
    this.#messaging.close()
    await gossip.leave()
    await gossip[Symbol.asyncDispose]()
    memberList.stop()
    await keyFile?.[Symbol.asyncDispose]()
    this.removeAllListeners()
  }

  #leftError(): CarillonError {
    return new CarillonError('GROUP_LEFT', `${this.name} has left the group`, { name: this.name })
  }

  /** Logs a listener's exception, which would otherwise interrupt the group's own processing. */
  #emitSafely<Name extends keyof GroupEvents>(event: Name, ...values: Parameters<GroupEvents[Name]>): void {
    try {
      this.emit(event, ...(values as never))
    } catch (error) {
      this.#components.log.error({ err: error, event }, 'a listener of the group failed')
    }
  }
}

function checkRequestName(name: unknown): void {
  if (typeof name !== 'string' || name === '')
    throw new TypeError(`the name of a request is a string such as 'size', not ${inspect(name)}`)
}

function nameOf(member: string | { readonly name: string }): string {
  return typeof member === 'object' && member !== null ? member.name : member
}
