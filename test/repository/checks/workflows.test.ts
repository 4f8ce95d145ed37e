import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { parse } from 'yaml'

const jobsOf = (name: string) =>
  parse(readFileSync(new URL(`../../../.github/workflows/${name}.yml`, import.meta.url), 'utf8')).jobs

it.each([
  ['ci', 'test'],
  ['full-suite', 'part'],
  ['release', 'build'],
])("the workflow %s runs %s with an init, in the host's cgroup namespace", (workflow, job) => {
  expect(jobsOf(workflow)[job].container.options.split(' ')).toEqual(
    expect.arrayContaining(['--privileged', '--init', '--cgroupns=host']),
  )
})

it('a release is published by a reviewed job, after the tests, the build and the first site', () => {
  const jobs = jobsOf('release')
  const before = (job: string): string[] =>
    [jobs[job].needs ?? []].flat().flatMap(needed => [needed, ...before(needed)])
  expect(jobs.publish.environment).toBe('npm')
  expect(before('publish')).toEqual(expect.arrayContaining(['full-suite', 'build', 'first-site']))
  expect(before('first-site')).toEqual(expect.arrayContaining(['full-suite', 'build']))
})
