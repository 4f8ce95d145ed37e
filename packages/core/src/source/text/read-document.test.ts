import { describe, expect, it } from 'vitest'
import { documentsIn } from './documents.ts'
import { type DocumentValues, readDocument } from './read-document.ts'

const read = (text: string): readonly DocumentValues[] =>
  Array.from(documentsIn({ path: 'a.yaml', text }), readDocument)

const valuesOf = (text: string): readonly unknown[] => read(text).flatMap(({ values }) => values)

describe('readDocument yields the same values as kubectl', () => {
  it.each<[string, unknown]>([
    ['[no, Off, y, ON, "no", nO]', [false, false, true, true, 'no', 'nO']],
    ['[010, 0x1F, 1_000, 1e3, .5, -08]', [8, 31, 1000, 1000, 0.5, -8]],
    ['[65000:1, 2024-01-01, 1.2.3]', ['65000:1', '2024-01-01', '1.2.3']],
    ['[!!str 1, !other 1, !!int "1"]', ['1', '1', 1]],
    [
      '[fd00:1::1-fd00:2::, "a::]", ::, {a: fd00::}, fd00::]',
      ['fd00:1::1-fd00:2::', 'a::]', '::', { a: 'fd00::' }, 'fd00::'],
    ],
    ['a [fd00::]', 'a [fd00::]'],
    ['!!binary aGk=', 'hi'],
    ['"peerASN: 1.10, x"', 'peerASN: 1.10, x'],
    ['|\n  myASN: 1.10\n', 'myASN: 1.10\n'],
    ['{yes: 1, 010: 2}', { true: 1, 8: 2 }],
  ])('%s', (text, value) => {
    expect(valuesOf(`value: ${text}`)).toEqual([{ value }])
  })

  it('converts AS numbers in asdot notation, in YAML and JSON', () => {
    const values = valuesOf('{"myASN": 1.10, "a": 1.10}\n---\nmyASN: 1.10\na: 1.10')
    expect(values).toEqual(Array(2).fill({ myASN: 65546, a: 1.1 }))
  })

  it('accepts any indentation in multi-line quoted strings and flow collections', () => {
    const text = `a:\n  b: '{\n    x\n  }' # it's\n  c: [ # ]\n  1,\n{d: "}\n"}]\ne: "f\ng"\n`
    expect(valuesOf(text)).toEqual([{ a: { b: '{ x }', c: [1, { d: '} ' }] }, e: 'f g' }])
  })

  it('uses the last value of a duplicate or merged key', () => {
    const [document] = read('a: &a { x: 1, z: 1 }\nb:\n  z: 2\n  <<: *a\n  x: 2\n  x: 3\n')
    expect(document?.values).toEqual([{ a: { x: 1, z: 1 }, b: { x: 3, z: 1 } }])
    expect(document?.repeated).toEqual([{ path: 'b.x', place: { file: 'a.yaml', line: 6, column: 3 } }])
  })

  it('accepts concatenated JSON values followed by YAML', () => {
    expect(valuesOf('{"a": "}"}{"b": 1}\n["c"]\nd: 1\n--- # next\n{"e": 1, "e": 2,}\n')).toEqual([
      { a: '}' },
      { b: 1 },
      ['c'],
      { d: 1 },
      { e: 2 },
    ])
  })
})

describe('readDocument reports a syntax error once, with its location', () => {
  it.each([
    ['a:\n  b: 1\n c: 2', 3, 2, 'the indentation does not match the lines above'],
    ['a:\n\tb: 1', 2, 1, 'it is indented with a tab: use spaces'],
    ['a: 1\nb\nc: 2', 2, 1, 'a colon with a space after it, or a comma, is missing'],
    ['a: b: c', 1, 4, 'unexpected second colon: a value that contains a colon and a space needs quotes'],
    ["a: 'b\nc: 'd'", 1, 4, 'this quote or bracket is not closed'],
    ['a: [b\nc: d', 1, 4, 'this quote or bracket is not closed'],
    ['a: {{ b }}', 1, 5, 'text that begins with a bracket needs quotes'],
    ['a:\u00a0b\nc: d', 1, 3, 'this is a no-break space (U+00A0): replace it with a normal space'],
    ['{\n  // note\n  "a": 1\n}', 2, 3, 'JSON and YAML have no // or /* comments: remove it'],
    ['{"a": "//", // note\n"b": 1}', 1, 13, 'JSON and YAML have no // or /* comments: remove it'],
    ['// note\n{"a": 1,\n"b": 2}', 1, 1, 'JSON and YAML have no // or /* comments: remove it'],
    ['// note\n{\n  "a": 1,\n  "b": 2\n}', 1, 1, 'JSON and YAML have no // or /* comments: remove it'],
    ['\n # a\n // b\n// c\n\n{\n\t"a": 1\n}', 3, 2, 'JSON and YAML have no // or /* comments: remove it'],
    ['/*\n * note\n */\n{\n  "a": 1\n}', 1, 1, 'JSON and YAML have no // or /* comments: remove it'],
    ['```json\n{\n  "a": 1\n}\n```', 1, 1, 'this is a Markdown code fence: remove the line'],
    ['~~~\n{\n  "a": 1\n}\n~~~', 1, 1, 'this is a Markdown code fence: remove the line'],
    ['a: 1\n```', 2, 1, 'this is a Markdown code fence: remove the line'],
    ['a: |\n  ```\nb: @c', 3, 4, 'text that begins with this character needs quotes'],
    ['# // note\na: @b', 2, 4, 'text that begins with this character needs quotes'],
    ['a: !!binary x', 1, 4, 'a value with the tag !!binary must be base64'],
    ['a: @b', 1, 4, 'text that begins with this character needs quotes'],
    ['a: *b', 1, 4, 'this alias has no preceding anchor (&); text that begins with "*" needs quotes'],
    ['a: &a [*a]', 1, 8, 'this alias has no preceding anchor (&); text that begins with "*" needs quotes'],
    ['{"a": 1 "b": 2}', 1, 9, 'a comma is missing before the next key'],
    ['a: [\n{b: c d: e}]', 2, 7, 'a comma is missing before the next key'],
  ])('%j', (text, line, column, why) => {
    const [document, ...others] = read(`# first\n---\n${text}\n`).slice(1)
    expect(others).toEqual([])
    expect(document).toMatchObject({
      values: [],
      problem: {
        code: 'syntax',
        message: `is not valid YAML: ${why}`,
        place: { file: 'a.yaml', line: line + 2, column },
      },
    })
  })
})

// js-yaml 5.7 refuses these documents.
describe('readDocument opens the files that released versions have accepted', () => {
  it.each<[string, unknown]>([
    ['labels: &shared zone: a', { labels: { zone: 'a' } }],
    ['labels: !!str zone: a', { labels: { zone: 'a' } }],
  ])('%s', (text, value) => {
    expect(valuesOf(text)).toEqual([value])
  })
})
