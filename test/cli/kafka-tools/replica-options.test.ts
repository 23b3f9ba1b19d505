// Tests the options of kafka-topics and kafka-reassign-partitions that need several brokers.
import { expect, test } from 'vitest'
import { parseToolOptions } from '../../../src/cli/kafka-tools/options.ts'
import { runTool, TOOLS } from '../../../src/cli/kafka-tools/tools.ts'
import { clientPort, controllerPort } from '../../../src/simulation/cluster.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fakeContext } from '../fake-context.ts'

const EXECUTE = 'reassign-partitions --execute --reassignment-json-file /plan'

async function start() {
  const cluster = await ClusterHarness.start()
  await cluster.createTopic('t', [1, 2, 3], [1, 2, 3], [3, 1, 2])
  const run = async (line: string, partition = 0, replicas = [1]) => {
    await cluster.pass(500)
    const context = fakeContext({ network: async () => cluster.wires.shared, clock: cluster.clock })
    context.addFile('/plan', JSON.stringify({ partitions: [{ topic: 't', partition, replicas }] }))
    const [name, ...words] = line.split(' ')
    if (!line.includes('--bootstrap')) words.push(`--bootstrap-server=127.0.0.1:${clientPort(1)}`)
    const tool = await TOOLS[name]()
    let text: string | undefined
    void runTool(context, tool, parseToolOptions(tool.declaration, words))
      .then(() => context.printed.error + context.printed.out, String)
      .then((result) => (text = result))
    await cluster.until(() => text !== undefined)
    return text!
  }
  await run(EXECUTE, 1, [1])
  await run(EXECUTE, 2, [3])
  return { cluster, run }
}

test('--describe shows the partitions that match any filter', async () => {
  const { cluster, run } = await start()
  await cluster.stop(3)
  await cluster.pass(5000)
  const shown = async (...filters: string[]) => {
    const text = await run(
      `topics --describe ${filters.map((one) => `--${one}-partitions`).join(' ')}`,
    )
    return text.match(/(?<=Partition: )\d/g)?.join()
  }
  await run('configs --alter --topic t --add-config min.insync.replicas=2')
  expect(await shown('unavailable')).toBe('2')
  expect(await shown('unavailable', 'under-replicated')).toBe('0,2')
  expect(await shown('under-min-isr')).toBe('1,2')
  expect(await shown('at-min-isr')).toBe('0')
})

test('--alter places new partitions as --replica-assignment says', async () => {
  const { run } = await start()
  await run('topics --create --topic u --replica-assignment 1')
  await run('topics --alter --topic u --partitions 3 --replica-assignment 1,3,3')
  expect((await run('topics --describe --topic u')).match(/(?<=Replicas: )\d/g)).toEqual([
    '1',
    '3',
    '3',
  ])
})

test('--disallow-replication-factor-change keeps the replicas', async () => {
  const { run } = await start()
  expect(await run(`${EXECUTE} --disallow-replication-factor-change`)).toContain('from 3 to 1')
  expect(await run('topics --describe')).toContain('Replicas: 1,2,3')
})

test('only --additional replaces a reassignment in progress', async () => {
  const { cluster, run } = await start()
  await cluster.stop(3)
  await cluster.pass(5000)
  expect(await run(EXECUTE, 1, [3])).toContain('Successfully')
  for (const id of [1, 2]) {
    const list = `reassign-partitions --list --bootstrap-controller 127.0.0.1:${controllerPort(id)}`
    expect(await run(list)).toContain('adding: 3')
  }
  expect(await run(EXECUTE, 1, [3])).toMatch(/--additional[^]*Successfully/)
  expect(await run(EXECUTE, 1, [2])).toContain('Cannot execute')
  expect(await run(`${EXECUTE} --additional`, 1, [2])).toMatch(/^Current[^]*Successfully/)
})
