// The client commands against an in-memory broker that is limited to an older release.
import { expect, test } from 'vitest'
import { BrokerHarness } from '../support/broker-harness.ts'
import { run } from './run-client-command.ts'

test.each(['3.6', '3.9'])('the client commands work with samsa.like=%s', async (release) => {
  const harness = await BrokerHarness.start({ set: [`samsa.like=${release}`] })
  const outputOf = async (line: string, input?: string): Promise<string> => {
    const { code, out, error } = await run(harness, line, input)
    expect(code, `${line}: ${error}`).toBe(0)
    return out
  }
  await outputOf('topics create t --partitions 1')
  await outputOf('produce t', 'a\nb\nc\n')
  await outputOf('topics alter t --partitions 2 --config retention.ms=86400000')
  expect(await outputOf('topics describe t')).toContain('retention.ms')
  await outputOf('groups reset g --topic t --to-earliest')
  expect(await outputOf('consume t --group g --max 2')).toBe('a\nb\n')
  expect(await outputOf('groups')).toMatch(/\ng +classic +Empty +0 +1\n/)
  expect(await outputOf('groups describe g')).toContain('lag 1')
  expect(await outputOf('groups delete g')).toBe('deleted g\n')
})
