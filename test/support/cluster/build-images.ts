import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { env } from 'node:process'
import { missing } from '../../support/missing.ts'
import { buildImages } from './image.ts'

/**
 * Builds the images once for all clusters and lists their archives in CARILLON_E2E_IMAGES, unless that is already set. Runs of vitest
 * with the same CARILLON_E2E_IMAGE_CACHE share one build; the caller creates and removes that directory.
 */
export async function setup(): Promise<(() => void) | undefined> {
  const canRun = process.getuid?.() === 0 && missing('containerd', 'kubernetes') === undefined
  if (!canRun || env.CARILLON_E2E_IMAGES !== undefined) return undefined
  const cache = env.CARILLON_E2E_IMAGE_CACHE
  const folder = cache ?? mkdtempSync(join(tmpdir(), 'carillon-images-'))
  const list = join(folder, 'archives')
  if (!existsSync(list)) writeFileSync(list, (await buildImages(folder)).join(delimiter))
  env.CARILLON_E2E_IMAGES = readFileSync(list, 'utf8')
  return cache === undefined ? () => rmSync(folder, { recursive: true, force: true }) : undefined
}
