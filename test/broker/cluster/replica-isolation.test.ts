// Tests that a lasting fault of one replica neither stalls other partitions nor accumulates requests.
import { expect, test, vi } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errors } from '../../../protocol/errors.ts'
import { batchOf } from '../../support/batches.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { produced, produceDraft } from '../../support/requests.ts'

const [LEADER, FOLLOWER] = [2, 3]

async function start(...set: string[]) {
  const cluster = await ClusterHarness.start({ voters: 1, set })
  for (const topic of ['other', 't']) await cluster.createTopic(topic, [LEADER, FOLLOWER])
  await cluster.pass(1000)
  const link = cluster.link(LEADER)
  const write = async (topic: string, acks = -1, timeoutMs = 3000) => {
    const sent = link.send(Produce, 9, produceDraft(topic, batchOf(['a']), { acks, timeoutMs }))
    await cluster.until(() => sent.response !== undefined)
    return produced(sent.response).errorCode
  }
  const partitions = (id: number) => cluster.node(id)!.parts!.partitions
  return { cluster, write, partitions }
}

test('drops timed-out acks=all requests while the high watermark is stalled', async () => {
  const { cluster, write, partitions } = await start()
  cluster.wires.cut(LEADER, FOLLOWER)
  const draft = produceDraft('t', batchOf(['a']), { acks: -1, timeoutMs: 100_000 })
  const patient = cluster.link(LEADER).send(Produce, 9, draft)
  await cluster.pass(10)
  const added = vi.spyOn(partitions(LEADER).get('t', 0)!, 'awaitAppend')
  for (let i = 0; i < 200; i++) expect(await write('t', -1, 1)).toBe(errors.REQUEST_TIMED_OUT)
  const waiters = added.mock.calls.map(([waiter]) => vi.spyOn(waiter, 'settled'))
  expect(waiters).toHaveLength(200)
  cluster.wires.restore(LEADER, FOLLOWER)
  await cluster.until(() => partitions(LEADER).get('t', 0)!.highWatermark === 201)
  expect(produced(patient.response).errorCode).toBe(errors.NONE)
  expect(waiters.filter(({ mock }) => mock.calls.length > 0).length).toBeLessThan(64)
})

// The CRC does not cover these fields.
test.each([
  ['base offset', 7],
  ['magic', 16],
])('a batch with a damaged %s does not stall other partitions', async (_, position) => {
  const { cluster, write } = await start('samsa.tail.cache.bytes=0')
  await cluster.stop(FOLLOWER)
  for (let i = 0; i < 4; i++) await write('t', 1)
  await write('other', 1)
  const file = cluster.disk(LEADER)!.open('/data/t-0/00000000000000000000.log', 'read-write')
  file.write(Buffer.alloc(1), 0, 1, 2 * batchOf(['a']).length + position)
  file.close()
  cluster.boot(FOLLOWER)
  await cluster.until(() => cluster.partition('other')!.isr.length === 2, 10_000)
  expect(await write('other')).toBe(errors.NONE)
  expect(cluster.lines.join('\n')).toMatch(/cannot replicate t-0.*corrupt batch/)
})

test('a full disk does not block a truncation in another log directory', async () => {
  const { cluster, write, partitions } = await start('log.dirs=/data,/b')
  for (const topic of ['other', 't', 'other', 't']) await write(topic)
  const { files } = cluster.node(FOLLOWER)!
  files.decide(({ kind, path }) =>
    kind === 'write' && /^\/b\/[^/]*$/.test(path) ? { kind: 'fail', code: 'ENOSPC' } : undefined,
  )
  const replicas = ['other', 't'].map((topic) => partitions(FOLLOWER).localReplica(topic, 0)!)
  for (const replica of replicas) partitions(FOLLOWER).truncations.add(replica, 1)
  await cluster.pass(3000)
  expect(replicas.map(({ state }) => state)).toEqual(['follower', 'truncating'])
  files.decide(() => undefined)
  await cluster.pass(2000)
  expect(replicas.map(({ state }) => state)).toEqual(['follower', 'follower'])
})

test('a leader that could not open its log serves once file descriptors are available', async () => {
  const { cluster, write } = await start('min.insync.replicas=2')
  await write('t')
  for (const id of [FOLLOWER, LEADER]) await cluster.stop(id)
  cluster.boot(LEADER)
  const { files } = cluster.node(LEADER)!
  files.decide(({ kind, path }) =>
    kind === 'open' && path.includes('/t-0/') ? { kind: 'fail', code: 'EMFILE' } : undefined,
  )
  await cluster.running(LEADER)
  await cluster.pass(1000)
  files.decide(() => undefined)
  cluster.boot(FOLLOWER)
  await cluster.until(() => cluster.partition('t')!.isr.length === 2)
  expect(cluster.valuesOnDisk(LEADER, 't-0')).toEqual(['a'])
  expect(cluster.lines.filter((line) => line.includes('t-0 is o'))).toEqual([
    expect.stringContaining('offline until file descriptors are available'),
    expect.stringContaining('online'),
  ])
})
