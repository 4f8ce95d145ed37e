import type { YAMLException } from 'js-yaml'
import { enclosingFlowStart } from './flow-text.ts'
import { maxDepth } from './json.ts'

/** A YAML syntax error and its offset. */
export interface YamlError {
  readonly offset: number
  readonly why: string
}

const missing = 'a colon with a space after it, or a comma, is missing'
const needsQuotes = 'text that begins with this character needs quotes'
/** The error for a comment in the style of JavaScript. */
export const noSlashComments = 'JSON and YAML have no // or /* comments: remove it'
const noFence = 'this is a Markdown code fence: remove the line'
const unfit = 'unexpected text at this position'

/** Returns the offset of the first non-space character in the line that contains `at`. */
function startOfLine(text: string, at: number): number {
  const start = text.lastIndexOf('\n', at - 1) + 1
  return start + text.slice(start).search(/[^ ]|$/)
}

/** Returns the offset of the quoted string or word that precedes `at`. */
const startOfKey = (text: string, at: number): number =>
  text.slice(0, at).search(/(?:"[^"\n]*"|'[^'\n]*'|[^\s,{[]+)\s*$/)

/** Finds the likely cause of js-yaml's generic "bad indentation" and "end of the stream" errors. */
function misplaced(text: string, at: number): YamlError {
  const line = startOfLine(text, at)
  if (at === line)
    return {
      offset: at,
      why: /[,@`%}\]]/.test(text[at] ?? '') ? needsQuotes : 'the indentation does not match the lines above',
    }
  const before = text.slice(line, at)
  if (text[at] !== ':') return { offset: at, why: /[:-] +$/.test(before) ? needsQuotes : unfit }
  const [key] = /^(?:- +)*(?:"[^"]*"|'[^']*'|[^:]+): +/.exec(before) ?? []
  if (key !== undefined)
    return {
      offset: line + key.length,
      why: 'unexpected second colon: a value that contains a colon and a space needs quotes',
    }
  // The parser treated this line as the continuation of a plain scalar on the previous line.
  const start = startOfLine(text, text.lastIndexOf('\n', line))
  return /:(?=\s)/.test(text.slice(start, line))
    ? { offset: line, why: 'the indentation does not match the lines above' }
    : { offset: start, why: missing }
}

/** A Unicode space where YAML needs an ASCII space: in the indentation, or after a list dash or the colon of a key. */
const unicodeSpace = /^ *(?:- +)*(?:-|[\w./"'-]+:)?(?=[\u00a0\u2000-\u200b\u202f\u3000])/

const fence = /^(?:```|~~~)/

/** Finds a `//` comment or a Markdown fence before the content. The parser may fail only many lines later. */
function strayOpening(text: string): YamlError | undefined {
  const offset = text.search(/[^\s#](?<=^[ \t]*.)/m)
  if (offset < 0) return undefined
  const opening = text.slice(offset, offset + 3)
  if (fence.test(opening)) return { offset, why: noFence }
  if (/^\/[/*]/.test(opening)) return { offset, why: noSlashComments }
  return undefined
}

/** Finds a Unicode space, a Markdown fence or a `//` comment in the line of the error or the line before, where it is the likely cause. */
function strayText(text: string, at: number): YamlError | undefined {
  const own = text.lastIndexOf('\n', at - 1) + 1
  for (const start of [text.lastIndexOf('\n', own - 2) + 1, own]) {
    const [line = ''] = text.slice(start).split('\n', 1)
    if (fence.test(line)) return { offset: start, why: noFence }
    const space = unicodeSpace.exec(line)?.[0].length
    if (space !== undefined) {
      const code = line.charCodeAt(space).toString(16).toUpperCase().padStart(4, '0')
      const name = code === '00A0' ? 'a no-break space' : 'a Unicode space'
      return { offset: start + space, why: `this is ${name} (U+${code}): replace it with a normal space` }
    }
    const comment = line
      .replaceAll(/"(?:[^"\\]|\\.)*"/g, found => '"'.repeat(found.length))
      .search(/(?<=^\s*|[,{[\]}"]\s*)\/[/*]/)
    if (comment >= 0) return { offset: start + comment, why: noSlashComments }
  }
  return undefined
}

/** Rewords a js-yaml error. The original message quotes the source, which may contain a password. */
export function yamlErrorOf({ reason, mark }: YAMLException, text: string): YamlError {
  const opening = strayOpening(text)
  if (opening) return opening
  const at = mark?.position ?? 0
  if (/^tab characters/.test(reason)) return { offset: at, why: 'it is indented with a tab: use spaces' }
  if (/maxDepth/.test(reason)) return { offset: at, why: `it nests deeper than ${maxDepth} levels` }
  if (/escape sequence|hexadecimal/.test(reason))
    return { offset: at - 1, why: 'within double quotes, a backslash must be doubled' }
  const stray = strayText(text, at)
  if (stray) return stray
  const open = enclosingFlowStart(text, at)
  if (/deficient|unexpected end/.test(reason) && open !== undefined)
    return { offset: open, why: 'this quote or bracket is not closed' }
  if (/^missed comma/.test(reason))
    return { offset: startOfKey(text, at), why: 'a comma is missing before the next key' }
  if (/^can not read a block mapping/.test(reason))
    return { offset: startOfLine(text, text.lastIndexOf('\n', at - 1)), why: missing }
  if (/^expected ':'/.test(reason)) return { offset: startOfLine(text, at), why: missing }
  return /^bad indentation|^end of the stream/.test(reason) ? misplaced(text, at) : { offset: at, why: unfit }
}
