import { readFileSync } from 'node:fs'
import { defined } from '../lib/defined.mjs'
import { at } from '../lib/project.mjs'

/** @typedef {{ word: string, rest: string }} Instruction */
/** @typedef {{ base: string, instructions: Instruction[] }} Stage */

/** Parses deploy/Dockerfile into stages. Continuation lines are joined. */
export function stages() {
  const text = readFileSync(at('deploy/Dockerfile'), 'utf8').replaceAll(/^#.*\n/gm, '')
  /** @type {Stage[]} */
  const found = []
  for (const line of text
    .replaceAll(/\\\n\s*/g, ' ')
    .split('\n')
    .filter(Boolean)) {
    const [, word, rest] = defined(
      /^(\S+)\s+(.*)$/.exec(line),
      `the argument of ${line} in deploy/Dockerfile`,
    )
    if (word === 'FROM') found.push({ base: rest.split(' ')[0], instructions: [] })
    else defined(found.at(-1), `FROM before ${word} in deploy/Dockerfile`).instructions.push({ word, rest })
  }
  return found
}

/** The major version of Node and the Debian suite of the build stage. */
export function baseImage() {
  const [, major, suite] = defined(
    /^node:(\d+)-(\w+)-slim$/.exec(stages()[0].base),
    'FROM node:<major>-<suite>-slim in deploy/Dockerfile',
  )
  return { major, suite }
}

/**
 * Whether `COPY . .` includes a repository-relative path, according to .dockerignore.
 *
 * @param {string} path
 */
export function isCopied(path) {
  return !ignored.some(pattern => pattern.test(path))
}

const ignored = readFileSync(at('.dockerignore'), 'utf8')
  .split('\n')
  .filter(Boolean)
  .map(line => {
    const [, anywhere, name] = /^(\*\*\/)?(.*)$/.exec(line) ?? []
    const escaped = name.replaceAll('.', '\\.').replaceAll('*', '[^/]*')
    return new RegExp(`^${anywhere ? '(.*/)?' : ''}${escaped}(/|$)`)
  })
