import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { readProbes } from './probe-file.ts'

it('parses the example from the documentation', () => {
  const guide = readFileSync(new URL('../../../../docs/hosts/checks-and-hooks.md', import.meta.url), 'utf8')
  const [, text = ''] = /```yaml\n(- service: .*?)```/s.exec(guide) ?? []
  const authority = fileURLToPath(import.meta.url)
  expect(readProbes(text.replace('/etc/ssl/ca.pem', authority))).toEqual([
    {
      service: 'default/web',
      periodSeconds: 2,
      timeoutSeconds: 1,
      failureThreshold: 3,
      successThreshold: 1,
      ask: expect.any(Function),
    },
  ])
})
