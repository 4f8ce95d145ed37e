import type { LabNet } from '@carillon/cli/unstable'
import type { SpeakerStatus } from '@carillon/core'
import { eventually } from '../../support/eventually.ts'
import { HttpClient } from '../../support/lab/http-client.ts'
import type { SoakProcess } from './soak-process.ts'

/** One node of a soak run: its speaker process and status API. */
export class SoakNode {
  readonly name: string
  readonly address: string
  readonly mac: string
  readonly process: SoakProcess
  readonly #http: HttpClient

  constructor(net: LabNet, process: SoakProcess, at: { readonly address: string; readonly mac: string }) {
    this.name = process.name
    this.process = process
    this.address = at.address
    this.mac = at.mac
    this.#http = new HttpClient(net, process.name)
  }

  /** Returns the speaker's status, optionally for one address, or undefined if the request fails. */
  async status(of?: string): Promise<SpeakerStatus | undefined> {
    const { code, text } = await this.#http.get(`/api/v1/status${of === undefined ? '' : `?of=${of}`}`)
    return code === 200 ? (JSON.parse(text) as SpeakerStatus) : undefined
  }

  /** Resolves when the speaker's status API responds. */
  async ready(): Promise<void> {
    await eventually(`${this.name} runs`, () => this.status('nothing'))
  }

  /** Returns diagnostics for a failure report. */
  async report(): Promise<string> {
    const { pid, frozen } = this.process
    const status =
      pid === undefined || frozen ? undefined : await this.status('nothing').catch(() => undefined)
    const { members = [], configuration, sessions = [], problems = [], interfaces = [] } = status ?? {}
    return this.process.report(
      `${this.mac}, configuration ${configuration}, members ${members.map(({ name, liveness }) => `${name} ${liveness}`).join(', ')}`,
      `sessions ${JSON.stringify(sessions)}`,
      `interfaces ${interfaces.map(({ name, up, carrier }) => `${name} ${up ? 'up' : 'down'} ${carrier ? '' : 'without carrier'}`).join(', ')}`,
      ...problems.slice(0, 3).map(one => `problem: ${JSON.stringify(one)}`),
    )
  }
}
