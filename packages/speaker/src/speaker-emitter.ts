import { EventEmitter as NodeEventEmitter } from 'node:events'
import { EventEmitter } from '@carillon/runtime'
import type { VipSpeakerEvents } from './vip-speaker.ts'

type Name = keyof VipSpeakerEvents
type Listener = (...values: never[]) => void

/** A Node emitter, as `once` of `node:events` requires. It shares the listeners of `on` and `once` with `events`. */
export class SpeakerEmitter extends NodeEventEmitter {
  readonly events: EventEmitter<VipSpeakerEvents> = new EventEmitter()

  override on(name: Name, listener: Listener): this {
    this.events.on(name, listener as never)
    return this
  }

  override once(name: Name, listener: Listener): this {
    this.events.once(name, listener as never)
    return this
  }

  override off(name: Name, listener: Listener): this {
    return this.removeListener(name, listener)
  }

  override removeListener(name: string | symbol, listener: Listener): this {
    this.events.off(name as Name, listener as never)
    return super.removeListener(name, listener as never)
  }

  override removeAllListeners(...names: [Name?]): this {
    this.events.removeAllListeners(...names)
    return super.removeAllListeners(...names)
  }

  override listenerCount(name: Name): number {
    return super.listenerCount(name) + this.events.listenerCount(name)
  }

  override listeners(name: Name): Listener[] {
    return [...(super.listeners(name) as Listener[]), ...(this.events.listeners(name) as never[])]
  }

  override eventNames(): (string | symbol)[] {
    return [...new Set([...super.eventNames(), ...this.events.eventNames()])]
  }

  override emit(name: Name, event: object): boolean {
    return [super.emit(name, event), this.events.emit(name, event as never)].includes(true)
  }
}
