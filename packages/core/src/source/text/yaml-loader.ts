import { yaml } from './parse-yaml.ts'

interface YamlException extends Error {
  readonly reason: string
  /** The line counts from 0. */
  readonly mark?: { readonly line: number } | undefined
}

/** The part of js-yaml that other packages use. Its own types need TypeScript 5.7, so no entry point may refer to them. */
export interface YamlLoader {
  load(text: string): unknown
  readonly YAMLException: abstract new (...args: never) => YamlException
}

/** Loads js-yaml on first use. */
export const yamlLoader = (): YamlLoader => yaml()
