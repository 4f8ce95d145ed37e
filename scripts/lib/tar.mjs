import { changedAt } from './changed-at.mjs'
import { run, Stop } from './run.mjs'

/**
 * Archives `names` in `folder` reproducibly: sorted, owned by root, and with a fixed modification time.
 *
 * @param {object} archive
 * @param {string} archive.file
 * @param {string} archive.folder
 * @param {string[]} [archive.names]
 * @param {string[]} [archive.options]
 * @param {number} [archive.modifiedAt] in seconds since 1970; by default, the time of the commit
 */
export async function tar({ file, folder, names = ['.'], options = [], modifiedAt }) {
  const args = [
    '--format=gnu',
    '--sort=name',
    `--mtime=@${modifiedAt ?? (await changedAt())}`,
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    ...options,
  ]
  const { code, output } = await run(
    'tar',
    [...args, '--directory', folder, '--create', '--file', file, ...names],
    { capture: true, env: { LC_ALL: 'C' } },
  )
  if (code !== 0) throw new Stop(`${output}tar could not write ${file}.`)
}
