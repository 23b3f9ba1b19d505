import { afterEach, expect, test, vi } from 'vitest'
import { skipWithout, skipWithoutPrograms } from './platform.ts'

afterEach(() => void vi.unstubAllEnvs())

test.each([
  ['needs POSIX signals', (context) => skipWithout(context, 'signals')],
  ['needs absent on the PATH', (context) => skipWithoutPrograms(context, 'node', 'absent')],
])('a test that %s is skipped, or fails with TEST_NO_SKIPS=1', (reason, check) => {
  const skip = vi.fn()
  vi.stubEnv('TEST_PLATFORM', 'win32').stubEnv('TEST_NO_SKIPS', '')
  check({ skip })
  vi.stubEnv('TEST_NO_SKIPS', '1')
  expect(() => check({ skip })).toThrow(reason)
  expect(skip.mock.calls).toEqual([[reason]])
})
