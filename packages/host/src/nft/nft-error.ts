import { CarillonError } from '@carillon/runtime'
import { truncate } from '@carillon/runtime/unstable'

const capabilityAdvice =
  'CAP_NET_ADMIN is missing; run as root, or use AmbientCapabilities=CAP_NET_ADMIN or capabilities.add: ' +
  '["NET_ADMIN"] (nft does not inherit a capability from setcap on the node binary)'

/** The errors of a kernel that lacks an expression, a hook or a module, or is too old for a combination of them. */
const unsupported = /No such file or directory|[Nn]ot supported|Invalid argument/

/** A command may list thousands of elements. */
const maxCommandLength = 140

/** The error for an `nft` process that could not be started. */
export const nftStartError = (error: NodeJS.ErrnoException): CarillonError =>
  new CarillonError(
    'HOST_REFUSES',
    error.code === 'ENOENT'
      ? 'nft is not on the PATH: install the package nftables'
      : `nft cannot be started: ${error.message}`,
    {},
    { cause: error },
  )

/**
 * The error for the output of an `nft` run that failed. nft prints the position and the cause, the command, and a line of carets.
 *
 * @param kernel the kernel's release
 */
export function nftError(stderr: string, kernel: string): CarillonError {
  const [first = '', command = '', carets = ''] = stderr.split('\n')
  const cause = first.replace(/^(\S+: )?Error: /, '')
  if (cause.includes('Operation not permitted'))
    return new CarillonError(
      'HOST_REFUSES',
      `nftables cannot load the rules: ${cause}; ${capabilityAdvice}`,
      {
        missing: 'CAP_NET_ADMIN',
      },
    )
  const where = carets.includes('^') ? `, in "${truncate(command.trim(), maxCommandLength)}"` : ''
  const isFromKernel = cause.startsWith('Could not process rule') && unsupported.test(cause)
  const hint = isFromKernel ? `; Linux ${kernel} may be too old, or lack a module` : ''
  return new CarillonError('HOST_REFUSES', `nftables cannot load the rules: ${cause}${where}${hint}`)
}
