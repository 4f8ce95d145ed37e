// A module that crashes the network worker with an uncaught exception.
export function serve() {
  setImmediate(() => {
    throw new Error('a mistake')
  })
}
