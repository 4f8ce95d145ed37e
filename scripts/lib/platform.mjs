// What the scripts leave out on macOS and Windows.

export const isLinux = process.platform === 'linux'

/** The test files that need Linux, as globs with the reason. Each lab test checks its own needs. */
export const linuxOnlyTests = {
  'packages/{cli,host,sockets}/src/**': 'they use signals, a POSIX shell, /proc or the native addon',
  'test/{repository,memory/controller,memory/conformance,packages/cli}/**':
    'they run the Linux builds of Helm and kubectl, and GNU tools',
}

/** The scripts of `npm test` that run on every system. */
export const portableChecks = ['lint']
