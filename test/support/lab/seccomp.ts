import { readFileSync } from 'node:fs'
import { arch } from 'node:process'

/** The `RuntimeDefault` seccomp profile. Its rules depend on the capabilities of the container. */
export const seccompProfile = '/usr/share/containers/seccomp.json'

interface Condition {
  readonly arches?: readonly string[]
  readonly caps?: readonly string[]
}

interface Rule {
  readonly names: readonly string[]
  readonly action: string
  readonly args?: readonly object[] | null
  readonly errnoRet?: number
  readonly includes?: Condition
  readonly excludes?: Condition
}

interface Profile {
  readonly defaultAction: string
  readonly defaultErrnoRet?: number
  readonly archMap: readonly {
    readonly architecture: string
    readonly subArchitectures?: readonly string[]
  }[]
  readonly syscalls: readonly Rule[]
}

/** Maps Node's CPU architectures to the names that the profile uses in conditions and in `archMap`. */
const architectures: Readonly<Record<string, readonly [name: string, architecture: string]>> = {
  x64: ['amd64', 'SCMP_ARCH_X86_64'],
  arm64: ['arm64', 'SCMP_ARCH_AARCH64'],
}

/** The profile resolved for this architecture and these capabilities, in the OCI runtime format. */
export function runtimeDefault(capabilities: readonly string[]): object {
  const [cpu, architecture] = architectures[arch] ?? [arch, '']
  const { defaultAction, defaultErrnoRet, archMap, syscalls } = JSON.parse(
    readFileSync(seccompProfile, 'utf8'),
  ) as Profile
  const applies = ({ includes = {}, excludes = {} }: Rule): boolean =>
    (includes.arches ?? [cpu]).includes(cpu) &&
    (includes.caps ?? []).every(entry => capabilities.includes(entry)) &&
    !(excludes.caps ?? []).some(entry => capabilities.includes(entry))
  const known = archMap.find(entry => entry.architecture === architecture)
  return {
    defaultAction,
    defaultErrnoRet,
    architectures: known === undefined ? [] : [known.architecture, ...(known.subArchitectures ?? [])],
    syscalls: syscalls.filter(applies).map(({ names, action, errnoRet, args }) => ({
      names,
      action,
      ...(errnoRet === undefined ? {} : { errnoRet }),
      ...(args ? { args } : {}),
    })),
  }
}
