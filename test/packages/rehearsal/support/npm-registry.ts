import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { LabNet } from '@carillon/cli/unstable'

/** The package.json of a published version. */
export interface Manifest {
  readonly name: string
  readonly version: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  readonly dist: { readonly tarball: string }
}

/** The body of the request that `npm publish` sends. */
interface Upload {
  readonly name: string
  readonly access: string | null
  readonly 'dist-tags': Readonly<Record<string, string>>
  readonly versions: Readonly<Record<string, Manifest>>
  readonly _attachments: Readonly<Record<string, { readonly data: string }>>
}

const port = 4873

/** Hands a listening socket of its network namespace to the parent process. */
const listener = `const server = require('node:net').createServer()
server.listen(${port}, () => process.send('listening', server, () => process.exit()))`

/**
 * A mock npm registry. It accepts publications on a lab host, from where no real registry can be reached. Users
 * install from its address on the loopback interface, which redirects third-party packages to `upstream`.
 */
export class NpmRegistry implements Disposable {
  /** Each accepted version, in the order of arrival. */
  readonly published: Manifest[] = []
  /** Called after a version is stored, and before the response. */
  onPublished: () => void = () => {}
  /** The versions, as `name@version`, that are accepted but hidden, as during npm's scan for malware. */
  readonly scanning = new Set<string>()
  readonly #tags = new Map<string, Record<string, string>>()
  readonly #tarballs = new Map<string, Buffer>()
  readonly #upstream: string
  readonly #local: Server = createServer((request, response) => this.#serve(request, response))
  readonly #inLab: Server = createServer((request, response) =>
    request.method === 'PUT' ? this.#receive(request, response) : this.#serve(request, response),
  )

  private constructor(upstream: string) {
    this.#upstream = upstream
  }

  static async start(net: LabNet, host: string, upstream: string): Promise<NpmRegistry> {
    const registry = new NpmRegistry(upstream)
    await once(registry.#local.listen(0, '127.0.0.1'), 'listening')
    const child = net.spawn(host, process.execPath, ['--eval', listener], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    const [, socket] = await once(child, 'message')
    await once(registry.#inLab.listen(socket), 'listening')
    return registry
  }

  /** npm's settings for publishing from the lab. `address` is that of the registry's host. */
  static publisher(address: string): NodeJS.ProcessEnv {
    return {
      npm_config_registry: `http://${address}:${port}/`,
      [`npm_config_//${address}:${port}/:_authToken`]: 'rehearsal',
    }
  }

  /** npm's settings for installing from this machine. */
  get user(): NodeJS.ProcessEnv {
    return { npm_config_registry: `http://127.0.0.1:${(this.#local.address() as AddressInfo).port}/` }
  }

  tagsOf(name: string): Readonly<Record<string, string>> {
    return this.#tags.get(name) ?? {}
  }

  async #receive(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { name, access, versions, _attachments, 'dist-tags': tags } = (await json(request)) as Upload
    const [manifest] = Object.values(versions)
    const [attachment] = Object.values(_attachments)
    if (!manifest || !attachment) return reply(response, 400, { error: 'no version' })
    if (this.scanning.has(`${name}@${manifest.version}`))
      return reply(response, 409, {
        error: `Cannot publish over previously staged version "${manifest.version}".`,
      })
    if (this.#tarballs.has(`${name}@${manifest.version}`))
      return reply(response, 403, { error: 'You cannot publish over the previously published versions' })
    // A scoped package is private by default.
    if (name.startsWith('@') && access !== 'public')
      return reply(response, 402, { error: 'Payment Required' })

    this.published.push(manifest)
    this.#tags.set(name, { ...this.tagsOf(name), ...tags })
    this.#tarballs.set(`${name}@${manifest.version}`, Buffer.from(attachment.data, 'base64'))
    this.onPublished()
    reply(response, 201, { ok: true })
  }

  #serve({ url = '', headers }: IncomingMessage, response: ServerResponse): void {
    const [name = '', file] = decodeURIComponent(url.slice(1)).split('/-/')
    if (name !== 'carillon' && !name.startsWith('@carillon/')) {
      response.writeHead(307, { location: `${this.#upstream}${url}` }).end()
      return
    }
    if (file !== undefined) {
      response.end(this.#tarballs.get(`${name}@${file.replace(/\.tgz$/, '')}`))
      return
    }

    const versions = this.published
      .filter(manifest => manifest.name === name && !this.scanning.has(`${name}@${manifest.version}`))
      .map(({ dist, ...manifest }) => {
        const tarball = `http://${headers.host}/${name}/-/${manifest.version}.tgz`
        return [manifest.version, { ...manifest, dist: { ...dist, tarball } }]
      })
    if (versions.length === 0) reply(response, 404, { error: 'Not found' })
    else
      reply(response, 200, { name, 'dist-tags': this.tagsOf(name), versions: Object.fromEntries(versions) })
  }

  [Symbol.dispose](): void {
    for (const server of [this.#local, this.#inLab]) server.close().closeAllConnections()
  }
}

function reply(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json', 'cache-control': 'no-store' })
  response.end(JSON.stringify(body))
}
