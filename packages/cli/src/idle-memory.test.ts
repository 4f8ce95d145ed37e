import { expect, it } from 'vitest'
import { releaseAfterGrowth } from './idle-memory.ts'

it.each([
  ['succeeds', async () => {}],
  ['fails', () => Promise.reject(new Error('Inspector is not available'))],
])('releases memory after 24 MiB of growth and at the next check, if releasing %s', async (_, release) => {
  let megabytes = 10
  const released: number[] = []
  const check = releaseAfterGrowth({
    heapBytes: () => megabytes * 2 ** 20,
    release() {
      released.push(megabytes)
      return release()
    },
  })
  for (megabytes of [12, 11, 10, 20, 33, 34, 50, 15, 38, 39, 40, 41]) await check()
  expect(released).toEqual([34, 50, 39, 40])
})
