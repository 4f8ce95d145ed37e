import { Buffer } from 'node:buffer'
import { isAbsolute, join } from 'node:path'
import { CarillonError } from '@carillon/runtime'
import { type Fields, isFields, scalarOf } from '../../fields.ts'

export const badKubeconfig = (path: string, why: string, cause?: unknown): CarillonError =>
  new CarillonError('BAD_KUBECONFIG', `kubeconfig ${path}: ${why}`, { path }, { cause })

/**
 * An entry of a kubeconfig. A field is checked when it is read, so mistakes in unused entries do not matter.
 * Methods throw `BAD_KUBECONFIG`.
 */
export class KubeconfigEntry {
  /** Names the entry in messages: `user "jane"`. */
  readonly label: string
  readonly #folder: string
  readonly #path: string
  readonly #fields: Fields

  constructor(path: string, folder: string, label: string, fields: Fields) {
    this.#path = path
    this.#folder = folder
    this.label = label
    this.#fields = fields
  }

  error(why: string): CarillonError {
    return badKubeconfig(this.#path, why)
  }

  raw(key: string): unknown {
    return this.#fields[key]
  }

  /** A string field. Undefined if empty, which means the same as absent. */
  text(key: string): string | undefined {
    const value = this.#fields[key] ?? ''
    if (typeof value !== 'string')
      throw this.error(`${key} of ${this.label} is not a string: put it in quotes`)
    return value === '' ? undefined : value
  }

  texts(key: string): readonly string[] {
    const value = this.#fields[key] ?? []
    if (!Array.isArray(value) || value.some(item => typeof item !== 'string'))
      throw this.error(`${key} of ${this.label} is not a list of strings: put each in quotes`)
    return value
  }

  /** YAML 1.1, which kubectl reads, has more words for true than 1.2. */
  flag(key: string): boolean {
    return /^(true|yes|on|y)$/i.test(scalarOf(this.#fields[key]))
  }

  /** Absolute path of a file, which the kubeconfig may give relative to itself. */
  file(key: string): string | undefined {
    const value = this.text(key)
    return value === undefined || isAbsolute(value) ? value : join(this.#folder, value)
  }

  /** PEM in base64. */
  pem(key: string): string | undefined {
    const value = this.text(key)
    if (value === undefined) return undefined
    const pem = Buffer.from(value, 'base64').toString()
    if (!pem.includes('-----BEGIN ')) throw this.error(`${key} of ${this.label} is not PEM in base64`)
    return pem
  }

  /** A nested object. */
  child(key: string): KubeconfigEntry | undefined {
    const value = this.#fields[key]
    return isFields(value)
      ? new KubeconfigEntry(this.#path, this.#folder, `${key} of ${this.label}`, value)
      : undefined
  }

  /** The objects of a list. */
  children(key: string): readonly KubeconfigEntry[] {
    const value = this.#fields[key]
    const list: readonly unknown[] = Array.isArray(value) ? value : []
    return list
      .filter(isFields)
      .map(item => new KubeconfigEntry(this.#path, this.#folder, `${key} of ${this.label}`, item))
  }
}
