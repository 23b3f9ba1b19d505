// Tests reads of more partitions than samsa.open.files.max. The broker is restarted first, so that
// the records are only in files.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { valuesIn } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { RawLink } from '../../support/raw-link.ts'
import { append, createTopic, deleteTopic, fetchDraft, read } from '../../support/requests.ts'
import {
  enableShareGroups,
  findShareCoordinator,
  initializeGroup,
  ShareMember,
} from '../../support/share-member.ts'
import type { Network, Socket } from '../../../src/net/network.ts'

const MAX_FILES = 4
const PARTITIONS = Array.from({ length: 30 }, (_, i) => i)
/** Together, the values are larger than the window of a connection. */
const VALUES = PARTITIONS.map((partition) => `${partition}`.padEnd(60_000, '.'))

let harness: BrokerHarness
let topicId: string
let peakFiles: number

beforeEach(async () => {
  const set = [
    `samsa.open.files.max=${MAX_FILES}`,
    'share.coordinator.state.topic.num.partitions=1',
  ]
  harness = await BrokerHarness.start({ set })
  const link = harness.link()
  topicId = createTopic(link, 't', { partitions: PARTITIONS.length })
  for (const partition of PARTITIONS) append(link, 't', [VALUES[partition]!], partition)
  await harness.stop()
  await harness.start()
  peakFiles = 0
  harness.files.decide(() => {
    peakFiles = Math.max(peakFiles, openFiles())
    return undefined
  })
})

afterEach(() => {
  expect(peakFiles).toBeGreaterThan(0)
  expect(peakFiles).toBeLessThanOrEqual(MAX_FILES)
})

function openFiles(): number {
  return harness.files.openPaths().filter((path) => /\/t-\d+.*\.log$/.test(path)).length
}

function fetchAll(link: RawLink, fields = {}) {
  const partitions = PARTITIONS.map(
    (partition) => fetchDraft('t', { partition }).topics![0]!.partitions![0]!,
  )
  const topics = [{ topic: 't', partitions }]
  const sent = link.send(Fetch, 12, { ...fetchDraft('t'), topics, ...fields })
  harness.settle()
  return sent
}

function valuesOf(response: ResponseOf<typeof Fetch> | undefined): string[] {
  return response!.responses[0]!.partitions.flatMap(({ records }) => valuesIn(records))
}

/** Sends a Fetch for all partitions, and reads its response only when `resume` is called. */
function stalledFetch() {
  let socket: Socket | undefined
  const network: Network = {
    ...harness.network,
    connect: (address, events, connected) =>
      harness.network.connect(address, events, (result) => {
        if (!(result instanceof Error)) socket = result
        connected(result)
      }),
  }
  const link = new RawLink(harness.clock, network)
  socket!.pause()
  const sent = fetchAll(link)
  expect(sent.response).toBeUndefined()
  const resume = () => {
    socket!.resume()
    harness.settle()
    return sent.response
  }
  return { link, resume }
}

sampledTest(4).each([
  ['without a session', {}],
  ['that opens a session', { sessionEpoch: 0 }],
  ['that waits for more bytes', { minBytes: 1 << 24, maxWaitMs: 500 }],
])('a Fetch %s returns the records of every partition', (_, fields) => {
  const sent = fetchAll(harness.link(), fields)
  harness.advance(500)
  expect(valuesOf(sent.response)).toEqual(VALUES)
})

test('a ShareFetch returns the records of every partition', () => {
  const link = harness.link()
  enableShareGroups(link)
  findShareCoordinator(link, 'g', topicId)
  harness.advance(1000)
  initializeGroup(link, 'g', topicId, { partitions: PARTITIONS.length })
  const partitions = PARTITIONS.map((partitionIndex) => ({
    partitionIndex,
    acknowledgementBatches: [],
  }))
  const topics = [{ topicId, partitions }]
  const sent = new ShareMember(link, topicId).send({ topics, maxBytes: 1 << 24, maxWaitMs: 500 })
  harness.advance(500)
  const values = sent.response.responses[0].partitions.flatMap(({ records }) => valuesIn(records))
  expect(values.toSorted()).toEqual(VALUES.toSorted())
})

fullTest('clients that stop reading delay neither other clients nor appends', () => {
  const stalled = Array.from({ length: 2 * MAX_FILES }, stalledFetch)
  const link = harness.link()
  expect(valuesOf(fetchAll(link).response)).toEqual(VALUES)
  for (const partition of PARTITIONS) expect(append(link, 't', ['new'], partition)).toBe(1)
  for (const { resume } of stalled) expect(valuesOf(resume())).toEqual(VALUES)
})

fullTest('closes a stalled connection whose deleted files exceed the limit', () => {
  const stalled = stalledFetch()
  const link = harness.link()
  deleteTopic(link, 't')
  createTopic(link, 't', { partitions: PARTITIONS.length })
  for (const partition of PARTITIONS) append(link, 't', ['x'.repeat(70_000)], partition)
  expect(stalled.resume()).toBeUndefined()
  expect(stalled.link.state()).toBe('closed')
  expect(read(link, 't', { partition: 29 })).toEqual(['x'.repeat(70_000)])
  deleteTopic(link, 't')
  expect(openFiles()).toBe(0)
})
