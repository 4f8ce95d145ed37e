import type { Source, SourceEvents } from '@carillon/core'
import type { Problem, Snapshot } from '@carillon/model'
import type { EventEmitter } from '@carillon/runtime'

/**
 * A source whose `start` also waits for `open`, and can be aborted. A speaker joins the cluster only after its source has
 * started, so a node without its address list is never elected.
 */
export class GatedSource implements Source {
  readonly events: EventEmitter<SourceEvents>
  readonly addressList: Source['addressList']
  readonly refresh?: () => Promise<unknown>
  readonly answers?: () => Promise<boolean>
  readonly locate?: (problems: readonly Problem[]) => readonly Problem[]
  open: () => void = () => {}
  /** Makes `start` reject. */
  abort: () => void = () => {}
  readonly #source: Source
  readonly #opened = new Promise<void>(resolve => {
    this.open = resolve
  })
  readonly #aborted = new Promise<never>((_, reject) => {
    this.abort = () => {
      this.open = () => {}
      reject(new Error('the speaker was closed'))
    }
  })

  constructor(source: Source) {
    this.#source = source
    this.events = source.events
    this.addressList = source.addressList
    if (source.refresh) this.refresh = source.refresh.bind(source)
    if (source.answers) this.answers = source.answers.bind(source)
    if (source.locate) this.locate = source.locate.bind(source)
  }

  start(): Promise<Snapshot> {
    return Promise.race([this.#aborted, this.#opened.then(() => this.#source.start())])
  }

  current(): Snapshot {
    return this.#source.current()
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.#source[Symbol.asyncDispose]()
  }
}
