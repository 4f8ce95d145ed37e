import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'vitest'
import { expectNotices, packagesInProgram } from '../../support/notices.ts'
import { project, readersProject } from './support/packed.ts'

const noticesIn = (folder: string): string => readFileSync(join(folder, 'THIRD-PARTY-NOTICES.txt'), 'utf8')

it('the package carillon has the licences of all code that it bundles', () => {
  const installed = join(readersProject, 'node_modules/carillon')
  const others = ['preact', 'ip-address', 'node-api-headers']
  expectNotices(noticesIn(installed), [...packagesInProgram(join(installed, 'lib/cli')), ...others])
})

it('the single packages have the licences of the code that they bundle', () => {
  const cli = join(project, 'node_modules/@carillon/cli')
  expectNotices(noticesIn(cli), packagesInProgram(cli))
  expectNotices(noticesIn(join(project, 'node_modules/@carillon/web')), ['preact'])
})
