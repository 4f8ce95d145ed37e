import type { Clock } from './clock.ts'
import { Timers } from './timers.ts'

/** The effects of a state machine, as data. */
export type Effect<Output> =
  | { readonly do: 'emit'; readonly output: Output }
  | { readonly do: 'arm'; readonly timer: string; readonly ms: number }
  | { readonly do: 'disarm'; readonly timer: string }

/** The result of an event: the next state, and effects. */
export type Step<State, Output> = readonly [state: State, ...effects: readonly Effect<Output>[]]

/** The event of an expired timer. */
export interface TimerEvent {
  readonly type: 'timer'
  readonly timer: string
}

/** A running state machine. */
export interface Machine<State, Event> {
  readonly state: State
  handle(event: Event): void
  /** Cancels every timer; later events do nothing. */
  stop(): void
}

/** Runs a state machine `step(state, event, now)`: keeps its state and timers, and passes on outputs. */
export function drive<State, Event, Output>(options: {
  readonly initial: State
  readonly step: (state: State, event: Event | TimerEvent, now: number) => Step<State, Output>
  readonly clock: Clock
  readonly output: (output: Output) => void
}): Machine<State, Event> {
  const { step, clock, output } = options
  let state = options.initial
  let stopped = false
  const timers = new Timers(clock)
  const handle = (event: Event | TimerEvent): void => {
    if (stopped) return
    const [next, ...effects] = step(state, event, clock.now())
    state = next
    const outputs: Output[] = []
    for (const effect of effects) {
      if (effect.do === 'emit') outputs.push(effect.output)
      else if (effect.do === 'disarm') timers.cancel(effect.timer)
      else timers.set(effect.timer, effect.ms, () => handle({ type: 'timer', timer: effect.timer }))
    }
    // Last, with the new state in place, as an output may cause the next event at once.
    for (const value of outputs) output(value)
  }
  return {
    get state() {
      return state
    },
    handle,
    stop() {
      stopped = true
      timers.cancelAll()
    },
  }
}
