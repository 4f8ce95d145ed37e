import { accessSync, constants } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { CarillonError, type Clock, systemClock } from '@carillon/runtime'
import { basicAuthorization, definedFields, redactUrl, redactUrlsIn } from '@carillon/runtime/unstable'
import { programOf, runShell } from '../subprocess.ts'
import { splitSelector } from '../vip-selector.ts'
import type { Move, MoveNotifier } from './move-hook.ts'
import type { Release, ReleaseNotifier } from './release-hook.ts'
import type { HookDetails } from './vip-hooks.ts'

type Notifier = (move: Move | Release, signal: AbortSignal) => Promise<void>

const timeoutMs = 30_000
/** The limit of `fetch`. */
const maxRedirects = 20

/**
 * POSTs the move as JSON, with the URL's user and password as basic authentication. Any 2xx status or 303 is a success.
 * Errors show only the origin, because the path may contain a token too.
 */
export const urlHook =
  (url: string, clock: Pick<Clock, 'after'> = systemClock): Notifier =>
  async (move, signal) => {
    signal.throwIfAborted()
    // The error of `new URL` would contain the password.
    if (!URL.canParse(url)) throw new TypeError(`${redactUrl(url)} is not a valid URL`)
    const { origin } = new URL(url)
    const call = new AbortController()
    const end = (): void => call.abort(signal.reason)
    signal.addEventListener('abort', end)
    // Avoids `AbortSignal.any`, whose timeout signal Node 20 may garbage-collect.
    const cancel = clock.after(timeoutMs, () =>
      call.abort(new Error(`${origin} does not answer within ${timeoutMs / 1000} s`)),
    )
    try {
      checkStatus(origin, await post(url, JSON.stringify(move), call.signal))
    } finally {
      cancel()
      signal.removeEventListener('abort', end)
    }
  }

function checkStatus(origin: string, { ok, status }: Response): void {
  // RFC 9110 section 15.4.4: the receiver has processed the request.
  if (ok || status === 303) return
  const isMoved = status === 301 || status === 302
  const advice = isMoved ? ', a redirect that drops the POST: use the final URL' : ''
  throw new Error(`${origin} answers ${status}${advice}`)
}

/** Where a response sends the same POST. Only 307 and 308 preserve the method and the body. */
function redirectOf({ status, headers }: Response, from: URL): URL | undefined {
  if (status !== 307 && status !== 308) return undefined
  const header = headers.get('location')
  if (header === null) return undefined
  // `Headers` decodes as Latin-1, but servers send UTF-8.
  const target = new URL(Buffer.from(header, 'latin1').toString(), from)
  if (!/^https?:$/.test(target.protocol)) throw new Error('the target of a redirect is not an HTTP URL')
  // The error of `fetch` would contain the URL.
  if (target.username || target.password) throw new Error('the target of a redirect has credentials')
  return target
}

/** Returns the last response, without its body. `fetch` itself would follow a 301 or 302 with a GET. */
async function post(url: string, body: string, signal: AbortSignal): Promise<Response> {
  let target = new URL(url)
  const { origin } = target
  // `fetch` refuses credentials in a URL.
  let authorization = basicAuthorization(target)
  target.username = ''
  target.password = ''
  try {
    for (let redirects = 0; redirects <= maxRedirects; redirects++) {
      const headers = { 'content-type': 'application/json', ...definedFields({ authorization }) }
      const response = await fetch(target, { method: 'POST', headers, body, signal, redirect: 'manual' })
      await response.body?.cancel()
      const next = redirectOf(response, target)
      if (!next) return response
      if (next.origin !== origin) authorization = undefined
      target = next
    }
    throw new Error('redirect count exceeded')
  } catch (error) {
    signal.throwIfAborted()
    // The cause is not passed on: its fields may contain the target of a redirect, with the query.
    const { cause = error } = error as Error
    const { message, code } = cause as NodeJS.ErrnoException
    throw new Error(`${origin}: ${redactUrlsIn(message || (code ?? 'the request failed'))}`)
  }
}

/** Passes the move in environment variables, never in the command line, to prevent shell injection. */
let lastTurn: Promise<void> = Promise.resolve()

/**
 * Resolves for one caller in each turn of the event loop. A process starts synchronously, so the hooks of thousands of entries would
 * otherwise block the main thread for minutes, and each would inherit the pipes of all earlier ones.
 */
function ownTurn(): Promise<void> {
  const turn = lastTurn
  lastTurn = turn.then(() => setImmediate())
  return turn
}

const run =
  (command: string, isPaced: boolean): Notifier =>
  async (event, signal) => {
    if (isPaced) {
      await ownTurn()
      signal.throwIfAborted()
    }
    const { address, addresses = [address], service, from, to } = event
    const env = {
      ...process.env,
      CARILLON_ADDRESS: address,
      CARILLON_ADDRESSES: addresses.join(' '),
      CARILLON_SERVICE: service,
      CARILLON_FROM: from ?? '',
      CARILLON_TO: to ?? '',
      CARILLON_AGAIN: 'again' in event ? '1' : '',
    }
    const { failure, stderr } = await runShell(command, { env, signal, timeoutMs })
    if (failure !== undefined)
      throw new Error(`${programOf(command)} ${failure}${stderr === '' ? '' : `: ${stderr}`}`)
  }

/** Parses an `--on-move` value: an optional `IP=` or `service=`, then a URL or a command with an absolute path. Throws `USAGE`. */
export function parseHook(text: string): MoveNotifier {
  return parseNotifier('--on-move', text)
}

/** Parses an `--on-release` value, as `parseHook` does. */
export function parseReleaseHook(text: string): ReleaseNotifier {
  return parseNotifier('--on-release', text)
}

/** Only a plain path is checked, because the shell may expand any other. */
function commandProblem(command: string): string | undefined {
  const [, file] = /^([\w/.@+-]+)(?:\s|$)/.exec(command) ?? []
  try {
    if (file !== undefined) accessSync(file, constants.X_OK)
    return undefined
  } catch (error) {
    return `${file} ${(error as NodeJS.ErrnoException).code === 'ENOENT' ? 'does not exist' : 'is not executable'}`
  }
}

function parseNotifier(flag: string, text: string): Notifier {
  const [selector, target] = splitSelector(text)
  const refuse = (why: string): CarillonError =>
    new CarillonError('USAGE', `${flag} ${redactUrl(text)}: ${why}`)
  return hookOf(target, { selector, setting: flag }, refuse)
}

interface HookSettings extends Required<Pick<HookDetails, 'selector' | 'setting'>> {
  /** A command waits for its own turn of the event loop. Not for release hooks, which must all start before a shutdown stops waiting. */
  readonly isPaced?: boolean
}

/** The hook of a URL, or of a command with an absolute path. */
export function hookOf(
  target: string,
  { selector, setting, isPaced = false }: HookSettings,
  refuse: (why: string) => CarillonError,
): Notifier & HookDetails {
  const id = JSON.stringify([selector.address, selector.service, target])
  const details: HookDetails = { id, selector, setting }
  if (/^https?:\/\//.test(target) && URL.canParse(target)) return Object.assign(urlHook(target), details)
  if (target.startsWith('/'))
    return Object.assign(run(target, isPaced), details, { problem: () => commandProblem(target) })
  throw refuse('give a URL such as http://192.168.1.5/moved, or the full path of a command')
}
