import { manifestsOnDisk } from '@carillon/core'
import { readObjectsOnce } from '@carillon/core/unstable'
import { migrate as migrateObjects } from '@carillon/openelb'
import type { MigrateOptions } from '../command-line/flags/migrate.ts'
import { manifestYaml } from '../manifests/manifest-yaml.ts'
import type { Printer } from '../terminal.ts'
import { problemLines } from './problems.ts'

/** `carillon migrate`: 1 if an object is skipped, a Service loses its IP, or there is nothing to migrate. */
export async function migrate(options: MigrateOptions, terminal: Printer): Promise<number> {
  const read = await readObjectsOnce(manifestsOnDisk(options.manifests, { recursive: options.recursive }))
  const { objects, notes } = migrateObjects(read.objects, { namespace: options.namespace })
  const all = [...read.problems, ...notes]
  if (options.json) terminal.json({ objects, notes: all })
  else {
    for (const line of problemLines(all, terminal)) terminal.warn(line)
    if (objects.length > 0) terminal.print(manifestYaml(objects))
  }
  if (objects.length === 0 && !options.json)
    terminal.warn(
      `there is nothing to migrate in ${options.manifests.join(', ')}: no Eip, and no OpenELB Service`,
    )
  return objects.length === 0 || all.some(({ severity }) => severity === 'error') ? 1 : 0
}
