import { expect, test } from 'vitest'
import { createLogger } from '../../base/logger.ts'
import { RootLogger } from '../../src/telemetry/root-logger.ts'

test('starts at the level of its target', () => {
  expect(new RootLogger(createLogger({ level: 'warn' })).rootLevel).toBe('WARN')
})

test("filters for an application's logger that has no level of its own", () => {
  const lines: string[] = []
  const write = (line: string) => void lines.push(line)
  const target = { isDebug: false, debug: write, info: write, warn: write, error: write }
  const root = new RootLogger(target)
  root.debug('unfiltered')
  root.setRootLevel('FATAL')
  root.warn('dropped')
  root.error('kept')
  expect(lines).toEqual(['unfiltered', 'Changing the log level from INFO to FATAL', 'kept'])
  root.setRootLevel('DEBUG')
  expect(root.isDebug).toBe(true)
})
