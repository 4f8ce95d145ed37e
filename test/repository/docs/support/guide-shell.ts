import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env } from 'node:process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { clusterProgram } from '../../../support/cluster-programs.ts'

const repository = fileURLToPath(new URL('../../../../', import.meta.url))
const plainKubectl = fileURLToPath(new URL('../../../support/plain-kubectl.sh', import.meta.url))

export interface GuideShellOptions {
  /** Whether the cluster is the test API server, which kubectl reaches only through a wrapper script. */
  readonly plain?: boolean
  /** The path of Helm. @default Helm 4 */
  readonly helm?: string
}

/** Runs a guide's shell commands against a cluster, in a temporary directory laid out like a checkout. */
export class GuideShell implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'carillon-'))

  constructor(kubeconfig: string, { plain = false, helm = clusterProgram('helm') }: GuideShellOptions = {}) {
    cpSync(join(repository, 'deploy'), join(this.#folder, 'deploy'), { recursive: true })
    const programs = join(this.#folder, 'programs')
    mkdirSync(programs)
    symlinkSync(plain ? plainKubectl : clusterProgram('kubectl'), join(programs, 'kubectl'))
    symlinkSync(helm, join(programs, 'helm'))
    symlinkSync(join(repository, 'node_modules'), join(this.#folder, 'node_modules'))
    writeFileSync(join(this.#folder, 'kubeconfig'), kubeconfig)
  }

  async run(script: string): Promise<string> {
    const { stdout } = await promisify(execFile)('sh', ['-ec', script], {
      cwd: this.#folder,
      env: {
        HOME: this.#folder,
        KUBECONFIG: join(this.#folder, 'kubeconfig'),
        KUBECTL: clusterProgram('kubectl'),
        PATH: `${join(this.#folder, 'programs')}:${env.PATH}`,
      },
    })
    return stdout
  }

  /** Returns the container images of all DaemonSets and Deployments in `metallb-system`. */
  async images(): Promise<readonly string[]> {
    const workloads = await this.run(
      "kubectl -n metallb-system get daemonsets,deployments -o 'jsonpath={.items[*].spec.template.spec.containers[*].image}'",
    )
    return workloads.split(' ').filter(Boolean)
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true })
  }
}
