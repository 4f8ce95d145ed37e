import { readFileSync, writeFileSync } from 'node:fs'
import { at } from './project.mjs'

/** @param {string} version */
const escaped = version => version.replaceAll('.', '\\.')

/**
 * Files that contain the version, each with the pattern that precedes it. Lerna updates the packages
 * themselves.
 *
 * @type {[file: string, before: RegExp][]}
 */
const places = [
  ['package.json', /("version": ")/],
  ['deploy/helm/carillon/Chart.yaml', /(ersion: )/],
  ['deploy/Dockerfile', /(carillon:)/],
  ['deploy/kustomize/controller/deployment.yaml', /(image: carillon:)/],
  ['deploy/kustomize/overlays/servicelb/deployment.yaml', /(image: carillon:)/],
  ['deploy/kustomize/speaker/daemon-set.yaml', /(image: carillon:)/],
]

/**
 * Replaces the version in the commands and the sample output of these pages. Returns the changed pages.
 *
 * @param {readonly string[]} pages
 * @param {string} from
 * @param {string} to
 */
export function setVersionInPages(pages, from, to) {
  const version = new RegExp(`(?<![\\d.])${escaped(from)}(?!\\d|\\.\\d)`, 'g')
  const changed = []
  for (const page of pages) {
    const text = readFileSync(at(page), 'utf8')
    const updated = text.replace(version, to)
    if (updated === text) continue
    writeFileSync(at(page), updated)
    changed.push(page)
  }
  return changed
}

/**
 * Replaces the version wherever Lerna does not. Returns the changed files.
 *
 * @param {string} from
 * @param {string} to
 */
export function setVersion(from, to) {
  return places.map(([file, before]) => {
    const text = readFileSync(at(file), 'utf8')
    const changed = text.replace(
      new RegExp(`${before.source}${escaped(from)}(?![\\w.-])`, 'g'),
      (_, kept) => `${kept}${to}`,
    )
    if (changed === text) throw new Error(`${file} does not contain the version ${from}`)
    writeFileSync(at(file), changed)
    return file
  })
}
