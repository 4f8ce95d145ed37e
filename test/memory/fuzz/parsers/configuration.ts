import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { migrate } from '@carillon/openelb'
import { tryParseDuration } from '@carillon/runtime'
import { parseChecks } from '../../../../packages/host/src/health/checks.ts'
import { parseHook } from '../../../../packages/host/src/hooks/notifiers.ts'
import { loadContext } from '../../../../packages/kubernetes/src/client/kubeconfig/load.ts'
import { readPassword } from '../../../../packages/model/src/config/peers/password-text.ts'
import { parseAddressEntry } from '../../../../packages/model/src/resources/ranges.ts'
import { assertUnpolluted, coded, jsonOf, kindsOf, type Parser, textOf } from '../parser.ts'

/** Reads the input from a temporary YAML file. */
async function fromFile(
  bytes: Uint8Array,
  read: (path: string) => string | Promise<string>,
): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'carillon-fuzz-'))
  try {
    const path = join(folder, 'input.yaml')
    await writeFile(path, bytes)
    const outcome = await coded(() => read(path))
    assertUnpolluted()
    return outcome
  } finally {
    await rm(folder, { recursive: true })
  }
}

/** Inputs that name a file are skipped, so that the fuzzer opens no files but its own. */
const namesFile = /File|\.(?:ya?ml|json)$/

const probeFile = (bytes: Uint8Array): Promise<string> | string =>
  namesFile.test(textOf(bytes))
    ? 'skipped'
    : fromFile(bytes, path => kindsOf(parseChecks(path).flatMap(check => Object.keys(check))))

async function checkFlag(bytes: Uint8Array): Promise<string> {
  const text = textOf(bytes)
  if (namesFile.test(text)) return 'skipped'
  return `${await coded(() => `${parseChecks(text).length}`)}, ${await coded(() => typeof parseHook(text))}`
}

function openElbObjects(bytes: Uint8Array): string {
  const { objects, notes } = migrate([jsonOf(bytes)].flat())
  assertUnpolluted()
  const fields = notes.map(({ field }) => field.replace(/\d+/g, 'n'))
  return kindsOf([...objects.map(({ kind }) => kind), ...fields]).slice(0, 300)
}

const yamlWords = ['- ', ': ', '{}', '[]', 'null', '&a ', '*a', '<<: ', '---\n', '__proto__', '-1', '.inf']

/** Files, flags and values that administrators write. Health checks and hooks are parsed, and never run. */
export const configurationParsers: readonly Parser[] = [
  {
    name: 'kubeconfig',
    read: bytes => fromFile(bytes, async path => Object.keys(await loadContext(path)).join()),
    words: yamlWords,
  },
  { name: 'probe-file', read: probeFile, words: yamlWords },
  { name: 'check-flag', read: checkFlag, words: ['http://', 'tcp://', '=', '[', ']', ':', '/', '%', '@'] },
  { name: 'password-file', read: bytes => readPassword(bytes).error ?? 'password' },
  {
    name: 'duration',
    read: bytes => `${Math.sign(tryParseDuration(textOf(bytes)) ?? Number.NaN)}`,
    words: ['ns', 'µs', 'ms', 'h', '.', '-', '9223372036854775808'],
  },
  {
    name: 'address-range',
    read: bytes => coded(() => Object.keys(parseAddressEntry(textOf(bytes))).join()),
    words: ['/', '-', '::', '::ffff:', '/0', '/128', '%'],
  },
  {
    name: 'openelb-objects',
    read: openElbObjects,
    words: ['"__proto__"', '"constructor"', 'null', '[]', '{}', '-1', '1e999', '{"toString":0}'],
  },
]
