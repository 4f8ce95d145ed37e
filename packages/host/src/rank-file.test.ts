import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@carillon/runtime'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openRankFile } from './rank-file.ts'

it.each(['', 'null', '{"anycast":-1,"owner":0,"hosts":[]}', '{"anycast":1,"owner":0,"hosts":[7]}'])(
  'warns about the file %j, and then stores the latest ranks',
  async text => {
    const folder = mkdtempSync(join(tmpdir(), 'ranks-'))
    vi.stubEnv('STATE_DIRECTORY', folder)
    onTestFinished(() => {
      vi.unstubAllEnvs()
      rmSync(folder, { recursive: true })
    })
    const warn = vi.fn()
    const store = openRankFile('a', { ...silentLogger, warn })
    expect(store.read()).toBeUndefined()
    writeFileSync(join(folder, 'a.ranks.json'), text)
    expect(store.read()).toBeUndefined()
    expect(warn).toHaveBeenCalledOnce()

    const ranks = { anycast: 2, owner: 7, hosts: [{ address: '192.0.2.1:7946', via: '198.51.100.1' }] }
    store.write({ ...ranks, anycast: 1 })
    store.write(ranks)
    await expect.poll(() => openRankFile('a', silentLogger).read(), { timeout: 10_000 }).toEqual(ranks)
  },
)
