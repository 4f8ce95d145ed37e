import { spawnSync } from 'node:child_process'
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { NewObject } from '@carillon/test-apiserver'
import { parseAllDocuments } from 'yaml'
import { clusterProgram } from '../../support/cluster-programs.ts'

const folder = fileURLToPath(new URL('../../../deploy/kustomize/', import.meta.url))

/**
 * The one line other than "unchanged" when the manifests are reapplied. kubectl resends the selector of a
 * PodDisruptionBudget each time, because the patch strategy of that field is `replace`.
 */
export const resentBudget = 'poddisruptionbudget.policy/carillon-controller configured'

/** Rendered output by path. The directories do not change while tests run. */
const texts = new Map<string, string>()

/**
 * Renders a kustomization, given as an absolute path or relative to deploy/kustomize.
 *
 * @throws Error if kustomize fails
 */
export function kustomizedText(path: string): string {
  const known = texts.get(path)
  if (known !== undefined) return known
  const from = path.startsWith('/') ? path : `${folder}${path}`
  const { status, stdout, stderr } = spawnSync(clusterProgram('kubectl'), ['kustomize', from], {
    encoding: 'utf8',
    maxBuffer: 1 << 26,
  })
  if (status !== 0) throw new Error(`kubectl kustomize ${path}: ${stderr}`)
  texts.set(path, stdout)
  return stdout
}

/** Parses multi-document YAML into objects. */
export const objectsOf = (text: string): readonly NewObject[] =>
  parseAllDocuments(text)
    .map(document => document.toJS() as NewObject | null)
    .filter(object => object !== null)

/** Renders a kustomization and returns the objects. @throws Error if kustomize fails */
export const kustomized = (path: string): readonly NewObject[] => objectsOf(kustomizedText(path))

/** Renders a kustomization that consists of these files, by name. @throws Error if kustomize fails */
export function kustomizedFiles(files: Readonly<Record<string, string>>): readonly NewObject[] {
  const home = mkdtempSync(join(tmpdir(), 'carillon-'))
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text)
    return kustomized(home)
  } finally {
    rmSync(home, { recursive: true })
  }
}

/** The objects of the base with some of its components. */
export function withComponents(...names: readonly string[]): readonly NewObject[] {
  const home = mkdtempSync(join(tmpdir(), 'carillon-'))
  const [base, ...components] = ['base', ...names.map(name => `components/${name}`)].map(name =>
    relative(realpathSync(home), join(folder, name)),
  )
  const kind = { apiVersion: 'kustomize.config.k8s.io/v1beta1', kind: 'Kustomization' }
  writeFileSync(join(home, 'kustomization.yaml'), JSON.stringify({ ...kind, resources: [base], components }))
  try {
    return kustomized(home)
  } finally {
    rmSync(home, { recursive: true })
  }
}
