import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LabNet } from '@carillon/cli/unstable'
import { eventually } from '../../../support/eventually.ts'
import { LabProcess } from '../../../support/lab/lab-process.ts'
import { shell } from './clone.ts'

/** Debian's `docker-registry`, with TLS, so that its clients need no option that a real release would lack. */
export class ImageRegistry {
  /** The host and the port. */
  readonly name: string
  /** The folder with the registry's certificate, for `SSL_CERT_DIR`. */
  readonly certificates: string
  readonly #folder: string
  #process: LabProcess | undefined

  private constructor(folder: string, address: string) {
    this.name = `${address}:5000`
    this.certificates = join(folder, 'certificates')
    this.#folder = folder
  }

  /** Creates the certificate, which the nodes need before they start. */
  static async create(folder: string, address: string): Promise<ImageRegistry> {
    const registry = new ImageRegistry(folder, address)
    mkdirSync(registry.certificates, { recursive: true })
    await shell(
      `openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=registry -addext subjectAltName=IP:${address} \\
        -keyout key.pem -out certificates/registry.pem`,
      folder,
    )
    return registry
  }

  /** Starts the registry. It ends with the lab. */
  async start(net: LabNet, host: string): Promise<void> {
    const tls = { certificate: join(this.certificates, 'registry.pem'), key: join(this.#folder, 'key.pem') }
    const storage = { filesystem: { rootdirectory: join(this.#folder, 'storage') } }
    const config = join(this.#folder, 'config.yml')
    writeFileSync(config, JSON.stringify({ version: '0.1', storage, http: { addr: this.name, tls } }))
    const started = new LabProcess(net.spawn(host, 'docker-registry', ['serve', config]))
    this.#process = started
    await eventually(
      'the image registry',
      () => started.log,
      log => log.includes('listening on'),
    )
  }

  /** The path of each request that has set a tag. */
  get pushes(): readonly string[] {
    return this.#process?.log.match(/(?<="PUT )\S+\/manifests\/(?!sha256)\S+/g) ?? []
  }
}
