import { expect, it } from 'vitest'
import { nftError, nftStartError } from './nft-error.ts'

it('names the refused rule and the kernel, and no capability', () => {
  const rule = 'add rule netdev carillon-direct route meta priority != @as-last goto from-chosen'
  // Recorded from nft 1.0.6 on Linux 6.1.
  const stderr = `/dev/stdin:117:53-54: Error: Could not process rule: Invalid argument\n${rule}\n${' '.repeat(52)}^^`
  expect(nftError(stderr, '6.1.0').message).toBe(
    `nftables cannot load the rules: Could not process rule: Invalid argument, in "${rule}"; Linux 6.1.0 may be too old, or lack a module`,
  )
})

it('names CAP_NET_ADMIN if the operation is not permitted', () => {
  const error = nftError('netlink: Error: cache initialization failed: Operation not permitted', '6.1.0')
  expect(error.message).toContain('CAP_NET_ADMIN is missing')
  expect(error.details).toEqual({ missing: 'CAP_NET_ADMIN' })
})

it('names the package if nft is not installed', () => {
  const error = Object.assign(new Error('spawn nft ENOENT'), { code: 'ENOENT' })
  expect(nftStartError(error).message).toBe('nft is not on the PATH: install the package nftables')
})
