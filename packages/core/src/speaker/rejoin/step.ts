import type { TimerEvent } from '@carillon/runtime'
import { reannounceMs } from '../timeouts.ts'
import type { RejoinEvent, RejoinInput } from './event.ts'
import { announcePolicyOf } from './policy.ts'
import {
  type CatchUpTask,
  hasPeers,
  isConnected,
  keepsServing,
  type PeerSummary,
  type RejoinState,
} from './state.ts'
import {
  arm,
  becomeMember,
  type Context,
  catchUp,
  emit,
  finishCatchUp,
  followsIsolation,
  interrupt,
  observe,
  type RejoinSettings,
  type RejoinStep,
  reasonAfterRefutation,
  reasonAmongPeers,
  record,
  regainContact,
} from './transitions.ts'

/** The rejoin state machine as a pure function, for `drive`. `RejoinState` has the table of states. */
export function rejoinStep(
  settings: RejoinSettings,
): (state: RejoinState, event: RejoinEvent | TimerEvent, now: number) => RejoinStep {
  const policyOf = (state: RejoinState): string =>
    JSON.stringify(announcePolicyOf(state, settings.whenIsolated, settings.hasKubeProxy))
  return (state, event, now) => {
    // Only timers of `RejoinTimer` are armed.
    const step = react({ settings, now }, state, event as RejoinInput)
    const [next, ...effects] = step
    return policyOf(next) === policyOf(state) ? step : [next, emit('policyChanged'), ...effects]
  }
}

const states = { starting, alone, listening, catchingUp, holdDown, member }

function react(context: Context, state: RejoinState, event: RejoinInput): RejoinStep {
  // Re-announcing after a peer's return is independent of this node's own state.
  if (event.type === 'contested') return [state, arm('reclaim', reannounceMs)]
  if (event.type === 'timer' && event.timer === 'reclaim') return [state, emit('reclaim')]
  if (event.type === 'timer' && event.timer === 'survivor')
    return [{ ...state, isSoleSurvivor: !isConnected(state.peers) }]
  return states[state.name](context, state, event)
}

/** Waits for the initial gossip join, and then defers to any peers that may already hold addresses. */
function starting(context: Context, state: RejoinState, event: RejoinInput): RejoinStep {
  switch (event.type) {
    case 'observed':
      return [record(context, state, event.peers)]
    case 'joined': {
      if (!hasPeers(state.peers)) return [{ ...state, name: 'alone' }]
      const reason = reasonAmongPeers(state)
      return reason ? catchUp(state, reason) : becomeMember(state)
    }
    default:
      return [state]
  }
}

/** No peer is reachable: this node is the only member, the last survivor, or cut off. */
function alone(context: Context, state: RejoinState, event: RejoinInput): RejoinStep {
  switch (event.type) {
    case 'observed': {
      const next = observe(context, state, event.peers)
      return interrupt(context, state, next) ?? regainContact(context, state, next)
    }
    case 'refuted':
      return keepsServing(state, context.settings) ? [state] : catchUp(state, reasonAfterRefutation(state))
    case 'sourceReachable':
      return [{ ...state, awaySince: undefined }]
    default:
      return [state]
  }
}

/** The links are back, but gossip is not. Peers have probably taken over, so this node waits for them. */
function listening(context: Context, state: RejoinState, event: RejoinInput): RejoinStep {
  switch (event.type) {
    case 'observed': {
      const next = observe(context, state, event.peers)
      return interrupt(context, state, next) ?? regainContact(context, state, next)
    }
    case 'refuted':
      return catchUp(state, 'declaredDead')
    case 'timer':
      return event.timer === 'listen' ? [{ ...state, name: 'alone' }] : [state]
    default:
      return [state]
  }
}

/** Waits for the tasks in `pending`. */
function catchingUp(context: Context, state: RejoinState, event: RejoinInput): RejoinStep {
  const complete = (done: CatchUpTask): RejoinStep =>
    finishCatchUp(context, { ...state, pending: state.pending.filter(task => task !== done) })
  switch (event.type) {
    case 'observed': {
      const next = observe(context, state, event.peers)
      return interrupt(context, state, next) ?? finishCatchUp(context, next)
    }
    case 'refuted':
      return followsIsolation(context, state) ? catchUp(state, reasonAfterRefutation(state)) : [state]
    case 'prepared':
    case 'refreshed':
      return complete(event.type)
    case 'timer':
      return event.timer === 'settled' || event.timer === 'peersConfirmed' ? complete(event.timer) : [state]
    default:
      return [state]
  }
}

/** Delays the failback, so that a flapping node does not move addresses and kube-proxy can catch up. */
function holdDown(context: Context, state: RejoinState, event: RejoinInput): RejoinStep {
  switch (event.type) {
    case 'observed': {
      const next = observe(context, state, event.peers)
      return interrupt(context, state, next) ?? [next]
    }
    case 'refuted':
      return followsIsolation(context, state) ? catchUp(state, 'declaredDead') : [state]
    case 'timer':
      return event.timer === 'holdDown' ? becomeMember(state) : [state]
    default:
      return [state]
  }
}

const isAway = (peers: PeerSummary): boolean => !isConnected(peers) || !peers.canAnswer

/** Normal operation. Records when an outage begins. */
function member(context: Context, state: RejoinState, event: RejoinInput): RejoinStep {
  switch (event.type) {
    case 'observed': {
      const awaySince = isAway(event.peers) && !isAway(state.peers) ? context.now : state.awaySince
      const next = { ...record(context, state, event.peers), awaySince }
      return interrupt(context, state, next) ?? [next]
    }
    case 'refuted':
      return followsIsolation(context, state) ? catchUp(state, 'declaredDead') : [state]
    default:
      return [state]
  }
}
