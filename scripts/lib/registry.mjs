import { run, Stop } from './run.mjs'

/** The URL of npm's configured registry, without a trailing slash. */
export async function npmRegistry() {
  const { code, output } = await run('npm', ['config', 'get', 'registry', '--loglevel=error'], {
    capture: true,
  })
  if (code !== 0) throw new Stop(`${output}npm did not name its registry.`)
  return output.trim().replace(/\/$/, '')
}
