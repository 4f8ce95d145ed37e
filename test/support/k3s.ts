import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { env } from 'node:process'
import { fileURLToPath } from 'node:url'

const source = 'github.com/k3s-io/k3s'
const commit = 'v1.35.1-0.20260211145931-c5b158798933'
const version = 'v1.35.1+k3s1'
const cache = fileURLToPath(new URL('../../node_modules/.cache/carillon/', import.meta.url))

/** Downloads the K3s sources from the Go module proxy, and returns their folder. */
function sources(): string {
  const module = execFileSync('go', ['mod', 'download', '-json', `${source}@${commit}`], {
    cwd: cache,
    env: { ...env, GO111MODULE: 'on' },
    encoding: 'utf8',
  })
  return (JSON.parse(module) as { readonly Dir: string }).Dir
}

/** The folder of the manifests that a K3s release embeds and this build lacks: RBAC roles and add-ons. */
export const k3sManifests = (): string => join(sources(), 'manifests')

/** K3s without its manifests. Compiling it takes a quarter of an hour, the first time. */
export function k3sProgram(): string {
  const folder = join(cache, `k3s-${commit}`)
  const program = join(folder, 'k3s')
  if (existsSync(program)) return program
  const code = join(folder, 'source')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  // Build K3s as the main module, because its `replace` directives apply only there.
  cpSync(sources(), code, { recursive: true })
  execFileSync('chmod', ['--recursive', 'u+w', code])
  const compiler = execFileSync('go', ['env', 'GOVERSION'], { encoding: 'utf8' }).trim()
  const values = {
    [`${source}/pkg/version.Version`]: version,
    [`${source}/pkg/version.UpstreamGolang`]: compiler,
    'k8s.io/client-go/pkg/version.gitVersion': version,
    'k8s.io/component-base/version.gitVersion': version,
  }
  const flags = ['-s', '-w', ...Object.entries(values).map(([name, value]) => `-X ${name}=${value}`)].join(
    ' ',
  )
  const tags = 'ctrd netcgo osusergo providerless urfave_cli_no_docs no_stage'
  const args = ['build', '-mod=mod', '-tags', tags, '-ldflags', flags, '-o', program, './cmd/server']
  execFileSync('go', args, { cwd: code, stdio: 'inherit' })
  rmSync(code, { recursive: true })
  return program
}

/** A global setup for vitest, because the first build would exceed the timeout of a hook. */
export function setup(): void {
  if (process.getuid?.() === 0 && env.KUBEBUILDER_ASSETS) k3sProgram()
}
