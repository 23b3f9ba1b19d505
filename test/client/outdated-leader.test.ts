// A former leader that is cut off from the controller still names itself in Metadata, and its log
// ends before the reader's position.
import { afterEach, expect, test, vi } from 'vitest'
import { errors } from '../../protocol/errors.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { type Client, consume, TopicFollower, Link } from '../../src/client/index.ts'
import { clientPort } from '../../src/simulation/cluster.ts'
import { moveLeader } from '../../src/testing/brokers/move-leader.ts'
import { startHarness } from './cluster-harness.ts'

const codecs = new Codecs()
const READERS = {
  async consume(client: Client, take) {
    const options = { codecs, follow: true, onRetriableError: () => undefined }
    for await (const records of consume(client, 't', options)) take(records)
  },
  async Follower(client: Client, take) {
    const options = { client, codecs, gone: () => undefined }
    new TopicFollower({ ...options, take: (_from, records) => take(records) }).add('t', new Map())
  },
}

afterEach(() => void vi.restoreAllMocks())

test.each(['consume', 'Follower'] as const)(
  '%s does not return to a former leader',
  async (name) => {
    const { cluster, admin, write, newClient, pass } = await startHarness({ nodes: 2 })
    await cluster.createTopic('t', [1, 2])
    const outdated = await pass(admin.metadata(['t']))
    await pass(moveLeader(admin, { topic: 't', partition: 0, to: 2 }))
    await write('t', 'a')
    const client = newClient()
    const values: string[] = []
    void READERS[name](client, (records) => values.push(...records.map(({ value }) => `${value}`)))
    await cluster.until(() => values.length > 0)
    const metadata = [outdated]
    const partitions = [{ partitionIndex: 0, errorCode: errors.OFFSET_OUT_OF_RANGE }]
    const outOfRange = { errorCode: errors.NONE, responses: [{ topic: 't', partitions }] }
    // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
    const { call } = Link.prototype
    vi.spyOn(Link.prototype, 'call').mockImplementation(async function (this: Link, request) {
      if (request.api.name === 'Metadata' && metadata.length > 0) return metadata.pop() as never
      const isFormerLeader = this.peer.address.port === clientPort(1)
      if (request.api.name === 'Fetch' && isFormerLeader) return outOfRange as never
      return call.call(this, request)
    })
    // The lost connection makes the reader refresh its metadata.
    ;(await pass(client.link(2))).peer.close()
    await cluster.pass(3000)
    await write('t', 'b')
    await cluster.until(() => values.includes('b'))
    expect([values, metadata]).toEqual([['a', 'b'], []])
  },
)

test('consume does not start over when a broker still lists the deleted topic', async () => {
  const { cluster, admin, create, remove, write, newClient, pass } = await startHarness()
  await create('t', 1)
  const outdated = await pass(admin.metadata(['t']))
  const client = newClient()
  const values: string[] = []
  const reader = consume(client, 't', { codecs, follow: true, onRetriableError: () => undefined })
  await write('t', 'a')
  await pass(reader.next())
  await remove('t')
  await create('t', 1)
  await write('t', 'b')
  void (async () => {
    for await (const records of reader) for (const { value } of records) values.push(`${value}`)
  })()
  await cluster.until(() => values.length > 0)
  vi.spyOn(client, 'metadata').mockResolvedValueOnce(outdated)
  ;(await pass(client.link(1))).peer.close()
  await cluster.pass(3000)
  expect(values).toEqual(['b'])
})
