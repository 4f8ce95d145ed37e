import { spawn, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { NewObject } from '@carillon/test-apiserver'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { objectsOf } from './kustomize.ts'

/** The directory of the Helm chart. */
export const chartFolder: string = fileURLToPath(new URL('../../../deploy/helm/carillon', import.meta.url))

/** Runs Helm synchronously and returns its exit code and output. */
export function helm(args: readonly string[], input = '') {
  const { status, stdout, stderr } = spawnSync(clusterProgram('helm'), args, {
    encoding: 'utf8',
    input,
    maxBuffer: 1 << 26,
  })
  return { code: status, out: stdout, err: stderr }
}

/** Runs Helm asynchronously, for commands that contact a server in this process. */
export async function helmAsync(args: readonly string[]) {
  const child = spawn(clusterProgram('helm'), args)
  let [out, err] = ['', '']
  child.stdout.on('data', chunk => {
    out += chunk
  })
  child.stderr.on('data', chunk => {
    err += chunk
  })
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on('error', reject)
    child.on('close', resolve)
  })
  return { code, out, err }
}

/** CI pipelines render the chart without a cluster, passing at most the Kubernetes version. */
const version = ['--kube-version', '1.30.0']

/** Rendered output by values and namespace. The chart does not change while tests run. */
const texts = new Map<string, string>()

/** Renders the chart with these values. @throws Error with Helm's output if rendering fails */
export function renderedText(values: object = {}, namespace = 'metallb-system'): string {
  const key = JSON.stringify([values, namespace])
  const known = texts.get(key)
  if (known !== undefined) return known
  const args = ['template', 'carillon', chartFolder, '--namespace', namespace, ...version, '--values', '-']
  const { code, out, err } = helm(args, JSON.stringify(values))
  if (code !== 0) throw new Error(err)
  texts.set(key, out)
  return out
}

/** Renders the chart and returns the objects. */
export const rendered = (values: object = {}, namespace?: string): readonly NewObject[] =>
  objectsOf(renderedText(values, namespace))
