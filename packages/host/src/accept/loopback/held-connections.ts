import { spawn } from 'node:child_process'
import { once } from 'node:events'

/** The netfilter hooks that support NAT. */
const hooks = ['prerouting', 'input', 'output', 'postrouting'] as const

/** The rule has no verdict. It keeps conntrack enabled, which needs at least one rule that reads connection state. */
const commandsFor = (table: string): string =>
  [
    `add table ${table} { flags owner; }`,
    ...hooks.map(hook => `add chain ${table} ${hook} { type nat hook ${hook} priority 0; }`),
    `add rule ${table} prerouting ct state new`,
    '',
  ].join('\n')

/**
 * Keeps NAT working for open connections during a firewall reload. `flush ruleset` removes every program's
 * rules, and without a NAT chain the kernel resets translated connections. A table with the `owner` flag
 * survives the flush until its owner exits: here an `nft` child that exits with this process. Has no effect
 * before nft 0.9.9 or Linux 5.12.
 */
export function holdConnections(): AsyncDisposable {
  const nft = spawn('nft', ['-i'], { stdio: ['pipe', 'ignore', 'ignore'] })
  const ended = once(nft, 'close').catch(() => undefined)
  nft.stdin.on('error', () => {})
  nft.stdin.write(commandsFor(`inet carillon-held-${process.pid}`))
  nft.unref()
  return {
    [Symbol.asyncDispose]: async () => {
      nft.ref()
      nft.stdin.end()
      await ended
    },
  }
}
