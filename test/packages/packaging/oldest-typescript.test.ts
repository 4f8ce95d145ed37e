import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { it } from 'vitest'
import { must } from './support/install.ts'
import { readersProject } from './support/packed.ts'

const typeRoots = fileURLToPath(new URL('../../../node_modules/@types', import.meta.url))

// Every 1.x supports this version. Without `skipLibCheck`, it also checks the declarations of dependencies.
it('every entry point compiles with TypeScript 5.6', async () => {
  const { exports } = JSON.parse(
    readFileSync(join(readersProject, 'node_modules/carillon/package.json'), 'utf8'),
  )
  const paths = Object.keys(exports).filter(path => path !== './package.json')
  const cwd = join(readersProject, 'oldest-typescript')
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'program.ts'), paths.map(path => `import 'carillon${path.slice(1)}'\n`).join(''))

  const options = [
    '--noEmit',
    '--strict',
    '--module',
    'nodenext',
    '--types',
    'node',
    '--typeRoots',
    typeRoots,
  ]
  await must('npx', ['--yes', '--package', 'typescript@5.6.3', 'tsc', ...options, 'program.ts'], cwd)
})
