import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { it, onTestFinished } from 'vitest'
import { expectWorking, must, project } from './support/install.ts'

const repository = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\/$/, '')

it('the carillon package builds and works when installed from a git URL', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-install-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const cwd = project(join(folder, 'git'))
  await must('npm', ['install', `git+file://${repository}`], cwd)
  await expectWorking(cwd)
})
