// The package `carillon` has the program only as a bundle, without the bundled dependencies.
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { expect, it } from 'vitest'
import { describeLab } from '../../support/lab/needs.ts'
import { must } from './support/install.ts'
import { readersProject } from './support/packed.ts'

const lib = join(readersProject, 'node_modules/carillon/lib')
const carillon = join(readersProject, 'node_modules/.bin/carillon')

describeLab('the command carillon from the tarball', ['curl'], () => {
  it('serves the status, the dashboard and the metrics', async () => {
    const cwd = mkdtempSync(join(readersProject, 'program-'))
    writeFileSync(join(cwd, 'gossip.key'), Buffer.alloc(32, 7).toString('base64'))
    await using net = new LabNet('packed')
    await net.bridge('switch')
    await net.host('node')
    await net.join('switch', 'node', ['10.0.0.2/24'])
    const flags = '--address 10.0.0.100 --accept none --gossip-join 10.0.0.2 --gossip-key-file gossip.key'
    const args = [carillon, 'run', ...flags.split(' '), '--gossip-bind', '10.0.0.2', '--log-format', 'pretty']
    net.spawn('node', process.execPath, args, { cwd })
    const get = async (path: string): Promise<string> =>
      (await net.exec('node', 'curl', ['-sfm', '5', `http://127.0.0.1:7472${path}`])).stdout
    const status = async (): Promise<string> =>
      (await net.exec('node', process.execPath, [carillon, 'status'])).stdout

    await expect.poll(status, { timeout: 60_000, interval: 500 }).toContain('10.0.0.100')
    expect(await get('/')).toContain('<html')
    expect(await get('/metrics')).toContain('process_cpu_seconds_total')
  })

  it('runs the lab', async () => {
    await must(process.execPath, [carillon, 'lab', '--pair'], readersProject)
  })
})

// Without its file, a module silently runs in the main thread.
it('every module of the network thread has a file in the tarball', () => {
  const code = readFileSync(join(lib, 'cli/dist/bundle/thread.cjs'), 'utf8')
  const modules = Array.from(code.matchAll(/bundled\.set\(\$placeOf\("([^"]+)"\)/g), ([, path = '']) => path)
  expect(modules).toContain('cli/dist/http/thread/serve.js')
  expect(modules.filter(path => !existsSync(join(lib, path)))).toEqual([])
})
