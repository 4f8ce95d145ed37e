import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cable, Namespace } from '../../support/lab/namespace.ts'
import { describeLab } from '../../support/lab/needs.ts'

const program = fileURLToPath(new URL('../../support/programs/host-feature.mjs', import.meta.url))

describeLab('Host features without the keeper option', ['nft'], () => {
  it.concurrent.for([
    ['openEgress', 'inet carillon-egress'],
    ['openDirectReturn', 'ip carillon-direct'],
    ['openLocalDelivery', 'inet carillon'],
  ] as const)(
    '%s restores flushed rules, and lets the process exit when closed',
    async ([feature, table], { onTestFinished }) => {
      const [host, peer] = [new Namespace('host'), new Namespace('peer')]
      cable(host, peer, { a: ['10.9.0.1/24'], b: ['10.9.0.2/24'] })
      const child = host.inside(() =>
        spawn(process.execPath, [program, feature], { stdio: ['pipe', 'pipe', 'inherit'], timeout: 60_000 }),
      )
      onTestFinished(() => {
        child.kill('SIGKILL')
        host.remove()
        peer.remove()
      })
      const hasTable = (): true | undefined =>
        host.run('nft', 'list', 'tables').includes(`${table}\n`) || undefined
      await eventually('the rules are loaded', hasTable)
      // A flush during the first load would be attributed to that load.
      await pause(500)
      host.run('nft', 'flush', 'ruleset')
      // The fallback is a resync every 10 s.
      await eventually('the rules are restored', hasTable, { withinMs: 5000 })
      child.stdin.end()
      expect(await once(child, 'exit')).toEqual([0, null])
    },
  )
})
