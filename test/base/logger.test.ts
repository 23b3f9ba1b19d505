import { expect, test, vi } from 'vitest'
import type { Clock } from '../../base/clock.ts'
import { createLogger, type LogOptions } from '../../base/logger.ts'

function logged(options: Partial<LogOptions>, use: (log: ReturnType<typeof createLogger>) => void) {
  const clock = { now: () => 3_723_004 } as Clock
  let text = ''
  use(
    createLogger({
      level: 'info',
      format: 'text',
      clock,
      write: (line) => {
        text += line
      },
      ...options,
    }),
  )
  return text
}

test('a log line has the time, level, message and fields', () => {
  expect(
    logged({}, (log) => log.warn('Disk is slow', { ms: 12, path: '/a b', none: undefined })),
  ).toBe('01:02:03.004 WARN  Disk is slow ms=12 path="/a b"\n')
})

test('a logger without options writes to standard error', () => {
  const written = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const log = createLogger({ level: 'warn' })
  log.info('nothing')
  log.warn('Careful')
  expect(written.mock.calls).toEqual([[expect.stringMatching(/^[\d:.]{12} WARN {2}Careful\n$/)]])
})

test('does not write lines below the log level', () => {
  const text = logged({ level: 'warn' }, (log) => {
    log.debug('a')
    log.info('b')
    log.warn('c')
    log.error('d')
  })
  expect(text.split('\n')).toHaveLength(3)
})

test('escapes control characters so that client input cannot forge a line or move the cursor', () => {
  const text = logged({}, (log) => log.info('from a\nb', { client: '\u001b[2Jx\r\n01:02 ERROR' }))
  expect(text.match(/\n/g)).toHaveLength(1)
  expect(text).toContain('from a\\u000ab')
  expect(text).not.toContain('\u001b')
})

test('writes lines in the JSON format as valid JSON', () => {
  const text = logged({ format: 'json', level: 'debug' }, (log) => log.debug('a\nb', { n: 1 }))
  expect(JSON.parse(text)).toEqual({
    time: '1970-01-01T01:02:03.004Z',
    level: 'debug',
    message: 'a\nb',
    n: 1,
  })
})

test('the JSON format escapes terminal controls and keeps the values', () => {
  const client = '\u009b31m\u007f\u2028\u202e\\\u009b'
  const text = logged({ format: 'json' }, (log) => log.info(client, { client }))
  expect(text).toMatch(/^[ -~]+\n$/)
  expect(JSON.parse(text)).toMatchObject({ message: client, client })
})
