// Tests that a leader or a transaction coordinator does all the work that a lasting fault allows,
// and logs the work that it cannot do.
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errors } from '../../../protocol/errors.ts'
import { RemoteController } from '../../../src/broker/controller/remote-controller.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { produced, produceDraft } from '../../support/requests.ts'
import { Links, TxnClient } from '../../support/txn-client.ts'
import { fullTest } from '../../support/full-test.ts'

let cluster: ClusterHarness

beforeEach(async () => {
  const set = ['auto.leader.rebalance.enable=false', 'transaction.state.log.num.partitions=1']
  cluster = await ClusterHarness.start({ voters: 1, set })
  await cluster.createTopic('t', [2, 3], [3, 1])
  await cluster.pass(1000)
})

const replica = (id: number, index = 0) =>
  cluster.node(id)!.parts!.partitions.localReplica('t', index)!
const logged = (text: string) => cluster.lines.filter((line) => line.includes(text))

async function write(baseSequence: number) {
  const batch = batchOf(['a'], { producerId: 7, producerEpoch: 0, baseSequence })
  const sent = cluster.link(2).send(Produce, 9, produceDraft('t', batch, { acks: -1 }))
  await cluster.until(() => sent.response !== undefined)
  return produced(sent.response)
}

/** Opens a transaction on these partitions, with broker 1 as its coordinator. */
async function transactionOn(...partitions: number[]) {
  await cluster.createTopic('__transaction_state', [1])
  const client = new TxnClient(new Links(cluster, new Set([1, 2, 3])), 'txn', true)
  expect(await client.init(60_000)).toBe(errors.NONE)
  for (const index of partitions) expect(await client.write('t', index, 'a')).toBe(errors.NONE)
  return client
}

test('acknowledges the retry of a committed batch while a later batch waits', async () => {
  await write(0)
  cluster.wires.cut(2, 3)
  expect(await write(1)).toMatchObject({ errorCode: errors.REQUEST_TIMED_OUT })
  expect(await write(0)).toMatchObject({ errorCode: errors.NONE, baseOffset: 0 })
  expect(await write(1)).toMatchObject({ errorCode: errors.REQUEST_TIMED_OUT })
})

test("retries a marker on a new leader while another partition's leader hangs", async () => {
  const client = await transactionOn(0, 1)
  cluster.pause(2)
  cluster.pause(3)
  expect(await client.end(true)).toBe(errors.NONE)
  await cluster.kill(3)
  await cluster.until(() => replica(1, 1).leads)
  await cluster.pass(1000)
  expect(replica(1, 1).lastStableOffset).toBe(2)
})

test('logs once why a transaction cannot complete, and completes it after the fault', async () => {
  const client = await transactionOn(0, 1)
  await cluster.stop(3)
  await cluster.stop(2)
  expect(await client.end(true)).toBe(errors.NONE)
  await cluster.pass(2000)
  expect(logged('markers')).toEqual([])
  await cluster.pass(40_000)
  expect(logged('markers')).toEqual([expect.stringMatching(/t-0.*LEADER_NOT_AVAILABLE/)])
  cluster.boot(2)
  expect(await client.write('t', 1, 'b')).toBe(errors.NONE)
  expect(replica(2).lastStableOffset).toBe(2)
})

fullTest('logs once that the ISR cannot shrink without a controller', async () => {
  await cluster.kill(1)
  await cluster.kill(3)
  await write(0)
  await cluster.pass(180_000)
  expect(logged('the ISR')).toEqual([expect.stringMatching(/cannot change the ISR of t-0/)])
})

fullTest(
  'a delayed AlterPartition request adds no replica that lacks acknowledged records',
  async () => {
    await cluster.stop(3)
    cluster.wires.cut(2, 3)
    cluster.boot(3)
    await cluster.until(() => cluster.partition('t', 1)!.isr.length === 2)
    // The leader's request to add broker 3 is held back, and broker 3 stops fetching.
    const spy = vi.spyOn(RemoteController.prototype, 'call')
    onTestFinished(() => spy.mockRestore())
    spy.mockImplementationOnce(() => cluster.wires.cut(2, 3))
    cluster.wires.restore(2, 3)
    await cluster.until(() => spy.mock.calls.length > 0)
    const [kind, request, respond] = spy.mock.calls[0]!
    const controller = spy.mock.contexts[0] as RemoteController
    expect(kind).toBe('alterPartition')
    await cluster.pass(31_000)
    respond({ rejected: errors.REQUEST_TIMED_OUT })
    await write(0)
    await cluster.until(() => replica(2).highWatermark === 1)
    controller.call(kind, request, () => undefined)
    await cluster.pass(100)
    expect(replica(3).log.logEndOffset).toBe(0)
    expect(cluster.partition('t')!.isr).toEqual([2])
  },
)
