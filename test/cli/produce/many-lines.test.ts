// Inputs that are longer than the pieces in which `produce` splits lines and `consume` prints them.
import { expect, test } from 'vitest'
import { Terminal } from '../terminal.ts'

test.each(['\n', '\r\n'])('lines of any length that end with %j arrive unchanged', async (end) => {
  const terminal = await Terminal.open('num.partitions=1')
  const lines = Array.from({ length: 20_000 }, (_, i) => `${i}:${'é'.repeat(i % 7)}`)
  lines.splice(9000, 0, `long:${'x'.repeat(50_000)}`)
  const sent = await terminal.run('produce a -k :', lines.join(end))
  expect([sent.code, sent.error]).toEqual([0, '20001 records sent to a\n'])
  const { out } = await terminal.run('consume a --from-beginning -k :')
  expect(out === `${lines.join('\n')}\n`).toBe(true)
})

test('each rejected line of a batch is reported with its own number and reason', async () => {
  const terminal = await Terminal.open()
  await terminal.run('topics create a --partitions 3 --config cleanup.policy=compact')
  const records = Array.from({ length: 3000 }, (_, i) => ({ key: `${i}`, value: 'v' }))
  const rejected = {
    1001: { key: null, partition: 0 },
    1002: { timestamp: 4e12, partition: 0 },
    1003: { key: null, partition: 0 },
    2001: { value: 'x'.repeat(2_000_000) },
    2999: { partition: 3 },
  }
  const input = records.map((one, i) => JSON.stringify({ ...one, ...rejected[i + 1] })).join('\n')
  const { code, error } = await terminal.run('produce a --json', input)
  expect([code, error.trim().split('\n').sort()]).toEqual([
    1,
    [
      '2995 records sent to a',
      expect.stringMatching(/line 1001 .*no key.*needs keys/),
      expect.stringMatching(/line 1002 .*timestamp is outside.*Correct the timestamp/),
      expect.stringMatching(/line 1003 .*no key.*needs keys/),
      expect.stringMatching(/line 2001 .*max\.message\.bytes/),
      expect.stringMatching(/line 2999 .*--partitions 4/),
    ],
  ])
  const { out } = await terminal.run('consume a --from-beginning')
  expect(out).toBe('v\n'.repeat(2995))
})

test('with --acks 0, which reports no rejection, batches fit a small max.message.bytes', async () => {
  const terminal = await Terminal.open()
  await terminal.run('topics create a --partitions 1 --config max.message.bytes=20000')
  const input = Array.from({ length: 6000 }, (_, i) => `${i}`.padEnd(49, '.') + '\n').join('')
  expect((await terminal.run('produce a --acks 0', input)).code).toBe(0)
  const { out } = await terminal.run('consume a --from-beginning')
  expect([out.length, out === input]).toEqual([input.length, true])
})

test("consume prints a partition's fetched records before those of the next", async () => {
  const terminal = await Terminal.open('num.partitions=2')
  for (const partition of [0, 1])
    await terminal.run(`produce a --partition ${partition}`, `${partition}\n`.repeat(10_000))
  const { out } = await terminal.run('consume a --from-beginning')
  expect(out.replaceAll(/(\d\n)\1*/g, '$1')).toBe('0\n1\n')
})
