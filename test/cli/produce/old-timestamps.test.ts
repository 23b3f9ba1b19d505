// Tests `samsa produce` with records that are older than the topic's retention.
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { startBroker } from '../../../src/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { fakeContext } from '../fake-context.ts'

const old = (partition = 0) => ({ value: 'old', partition, timestamp: 1_600_000_000_000 })
const recent = (partition = 0) => ({ value: 'new', partition })

async function start(config = { 'samsa.record.age': 'timestamp' } as Record<string, string>) {
  const broker = await startBroker({
    memory: true,
    port: 0,
    config: { 'num.partitions': '2', ...config },
  })
  onTestFinished(() => broker.stop())
  return async (line: string, records: object[] = [], isFile = false) => {
    const input = async function* () {
      for (const record of records) yield Buffer.from(`${JSON.stringify(record)}\n`)
    }
    const machine = { clock: systemClock(), network: async () => tcpNetwork() }
    const context = fakeContext({ ...machine, input, ...(isFile && { inputFile: input }) })
    const words = [...line.split(' '), '-b', `localhost:${broker.listeners[0]!.port}`]
    return { code: await runCommand(context, words), ...context.printed }
  }
}

test("sends nothing of a file if one partition's newest record is past the retention", async () => {
  const run = await start()
  const { code, error } = await run('produce t --json', [recent(0), old(1)], true)
  expect([code, error]).toEqual([1, expect.stringMatching(/Nothing was sent.*t-1.*retention.ms/s)])
  expect((await run('consume t --from-beginning')).out).toBe('')
})

test('fails after the end of a pipe', async () => {
  const { code, error } = await (await start())('produce t --json', [old()])
  expect([code, error]).toEqual([1, expect.stringMatching(/1 record sent.*will not stay/s)])
})

test.each([true, false])('accepts old records next to a recent one (file: %s)', async (isFile) => {
  const run = await start()
  expect((await run('produce t --json', [old(), recent()], isFile)).code).toBe(0)
  expect((await run('produce t --json', [old()], isFile)).code).toBe(0)
  expect((await run('consume t --from-beginning')).out).toBe('old\nnew\nold\n')
})

test.each([true, false])(
  'accepts old records with the default settings (file: %s)',
  async (isFile) => {
    const { code, error } = await (await start({}))('produce t --json', [old(), old()], isFile)
    expect([code, error]).toEqual([0, '2 records sent to t\n'])
  },
)
