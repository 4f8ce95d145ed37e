import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

const bin = fileURLToPath(new URL('../../../packages/cli/bin/carillon.js', import.meta.url))

it.each(['darwin', 'win32'])('carillon lab runs on simulated machines on %s, and says so', async platform => {
  const pretend = `data:text/javascript,Object.defineProperty(process,'platform',{value:'${platform}'})`
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['--import', pretend, bin, 'lab'])
  expect(stderr).toBe(
    'The demo runs on simulated machines, because the lab needs network namespaces, which only Linux has.\n',
  )
  expect(stdout).toContain('The VIP moved 10 times.')
})
