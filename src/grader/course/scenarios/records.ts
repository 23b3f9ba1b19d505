// Stage 2: Produce, Fetch, ListOffsets and long polling.
import {
  ApiVersions,
  Fetch,
  InitProducerId,
  ListOffsets,
  Produce,
} from '../../../../protocol/api/index.ts'
import { LENGTH_AT } from '../../../../protocol/records/batch.ts'
import { type Cluster, TOPIC } from '../cluster.ts'
import { batchOf, EARLIEST, LATEST, formatRecords, LONG_MS, NO_OFFSETS, Orders } from '../orders.ts'
import { noHint, Rule } from '../rule.ts'
import type { Scenarios, Setup } from '../scenario.ts'
import { expectAdvertised } from './wire-protocol.ts'

const SHORT_WAIT_MS = 800
/** Time for a Fetch to start waiting. */
const SETTLE_MS = 30
/**
 * A wake-up is late only if this long has passed and the broker has then served this many other
 * requests, one after the other. A busy machine delays those requests too.
 */
const LATE_MS = 100
const LATE_REQUESTS = 5
/** The count that is reached first decides, so a few stalls cannot fail a correct broker. */
const PROMPT_WAKE_UPS_TO_PASS = 3
const LATE_WAKE_UPS_TO_FAIL = 8

export const RECORDS: Scenarios = {
  'Records get consecutive offsets': offsets,
  'One request names several partitions': severalPartitions,
  'A Fetch has a size limit': sizeLimit,
  'Invalid requests change nothing': invalidRequests,
  'A Fetch waits for records': longPolling,
}

async function offsets(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  await expectAdvertised(setup, 2)
  const producerIds = new Rule(
    'Respond to InitProducerId with an ID that is not negative, and with epoch 0.',
  )
  const request = { transactionalId: null, transactionTimeoutMs: 60_000 }
  const producer = await cluster.call(1, InitProducerId, request)
  noHint.expectError('InitProducerId', producer, 'NONE')
  producerIds.expect('Whether producerId is negative', producer.producerId < 0, false)
  producerIds.expect('producerEpoch', producer.producerEpoch, 0)

  const counting = new Rule(
    'Offsets start at 0 and count records. A batch takes lastOffsetDelta + 1 of them.',
  )
  counting.expect('The base offsets', await orders.write(1, 'a bcd e', { acks: 1 }), [0, 1, 4])
  const wholeBatches = new Rule(
    'Write the base offset into each batch. A Fetch returns whole batches, starting with the one ' +
      'that contains fetchOffset.',
  )
  await orders.expectConsumed(1, 'abcde')
  const middle = await orders.fetch(1, 2, { partitionMaxBytes: batchOf('bcd').length })
  wholeBatches.expect(
    'The first batch from offset 2',
    formatRecords(middle.records).replace(' 4:e', ''),
    '1:b 2:c 3:d',
  )

  const watermarks = new Rule(
    'Set highWatermark and lastStableOffset to the offset that the next record will get.',
  )
  watermarks.expect('highWatermark', middle.highWatermark, 5)
  watermarks.expect('lastStableOffset', middle.lastStableOffset, 5)
  const listing = new Rule(
    'ListOffsets returns 0 for the timestamp -2, and the high watermark for -1.',
  )
  for (const [timestamp, offset] of [
    [EARLIEST, 0],
    [LATEST, 5],
  ] as const) {
    const result = await orders.listOffset(1, timestamp)
    noHint.expectError('ListOffsets', result, 'NONE')
    listing.expect(`The offset for the timestamp ${timestamp}`, result.offset, offset)
  }

  const silence = new Rule('Append a batch with acks=0 like any other, but send no response.')
  run.note('A producer sent "f" (acks=0), and then a Fetch on the same connection')
  const connection = cluster.connect(1)
  connection.write(connection.encode(Produce, orders.produceRequest('f', { acks: 0 })))
  await silence.explains(
    connection.send(Fetch, orders.fetchRequest(5, { maxWaitMs: SHORT_WAIT_MS })).response(),
    'wrong-response',
  )
  await orders.expectConsumed(1, 'abcdef')

  const silentError = new Rule('Send no response for acks=0, not even an error.')
  run.note('A producer sent a batch with acks=0 to a partition that does not exist')
  const misdirected = new Orders(cluster, cluster.partitions.length)
  connection.write(connection.encode(Produce, misdirected.produceRequest('x', { acks: 0 })))
  // The broker may close the connection, as Kafka does.
  await silentError.explains(
    connection.callUnless(ApiVersions, {}, () => true),
    'wrong-response',
  )
}

async function severalPartitions({ run, cluster, orders }: Setup): Promise<void> {
  const ownLog = new Rule('Each partition has its own log, and gets its own result in a response.')
  await orders.write(1, 'a')
  run.note('A producer sent "b" for partition 0 and "x" for partition 1 in one request')
  const partitionData = ['b', 'x'].map((one, index) => ({ index, records: batchOf(one) }))
  const topicData = [{ name: TOPIC, partitionData }]
  const produced = await cluster.call(1, Produce, { acks: 1, timeoutMs: LONG_MS, topicData })
  const written = produced.responses
    .flatMap(({ partitionResponses }) => partitionResponses)
    .map(({ index, baseOffset }) => `partition ${index} at ${baseOffset}`)
  ownLog.expect('The base offsets', written.sort(), ['partition 0 at 1', 'partition 1 at 0'])

  const anyPartition = new Rule(
    'Respond to a Fetch as soon as one of its partitions has records, and list them all.',
  )
  run.note('A consumer fetched partition 0 from its end, and partition 1 from offset 0')
  const partitions = [2, 0].map((fetchOffset, partition) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: 1000,
  }))
  const topics = [{ topic: TOPIC, partitions }]
  const fetched = await anyPartition.explains(
    cluster.call(1, Fetch, { maxWaitMs: LONG_MS, minBytes: 1, topics }),
    'hung',
  )
  const read = fetched.responses
    .flatMap((topic) => topic.partitions)
    .map(({ partitionIndex, records }) => `partition ${partitionIndex} [${formatRecords(records)}]`)
  noHint.expect('The records', read.sort(), ['partition 0 []', 'partition 1 [0:x]'])
  const latest = [0, 1].map((partitionIndex) => ({ partitionIndex, timestamp: LATEST }))
  const found = await cluster.call(1, ListOffsets, {
    replicaId: -1,
    topics: [{ name: TOPIC, partitions: latest }],
  })
  const ends = found.topics
    .flatMap((topic) => topic.partitions)
    .map(({ partitionIndex, offset }) => `partition ${partitionIndex} at ${offset}`)
  noHint.expect('The latest offsets', ends.sort(), ['partition 0 at 2', 'partition 1 at 1'])

  await partialFailure(cluster)
}

async function partialFailure(cluster: Cluster): Promise<void> {
  const { run } = cluster
  const ownResult = new Rule(
    'Each partition of a request gets its own result, even if another fails.',
  )
  run.note('A producer sent one request for the unknown partition 7 and for partition 1')
  const mixed = [
    { name: TOPIC, partitionData: [7, 1].map((index) => ({ index, records: batchOf('y') })) },
  ]
  const { responses } = await cluster.call(1, Produce, {
    acks: 1,
    timeoutMs: LONG_MS,
    topicData: mixed,
  })
  const valid = responses
    .flatMap((topic) => topic.partitionResponses)
    .find(({ index }) => index === 1)
  ownResult.expect('The error code for partition 1', valid?.errorCode, 0)
  run.note('A consumer fetched partition 0 from its end, and the unknown partition 7')
  const wanted = [0, 7].map((partition) => ({ partition, fetchOffset: 2, partitionMaxBytes: 1000 }))
  const partial = await cluster.call(1, Fetch, {
    maxWaitMs: LONG_MS,
    minBytes: 1,
    topics: [{ topic: TOPIC, partitions: wanted }],
  })
  ownResult.expect(
    'The number of results',
    partial.responses.flatMap((topic) => topic.partitions).length,
    2,
  )
}

async function sizeLimit({ run, cluster, orders }: Setup): Promise<void> {
  const limit = new Rule(
    'Return the batch that contains fetchOffset whatever its size, and more only within partitionMaxBytes.',
  )
  await orders.write(1, 'a')
  await orders.write(1, 'b', { records: batchOf('b', Buffer.alloc(200_000)) })
  await orders.write(1, 'c')
  run.note('The batch of "b" has 200 KB. A consumer fetched with a limit of 1,000 bytes')
  for (const [offset, expected] of ['0:a', '1:b'].entries()) {
    const { records } = await orders.fetch(1, offset, { partitionMaxBytes: 1000 })
    limit.expect(`The records from offset ${offset}`, formatRecords(records), expected)
  }

  run.note('A consumer requested "b" 100 times, and read no response')
  const slow = cluster.connect(1)
  slow.stopReading()
  for (let i = 0; i < 100; i++) slow.send(Fetch, orders.fetchRequest(1))
  await run.pause()
  await orders.write(1, 'd')
  await orders.expectConsumed(1, 'abcd')
  run.note('That consumer crashed, and a producer sent a batch of 2 MB')
  slow.reset()
  await orders.write(1, 'e', { records: batchOf('e', Buffer.alloc(2_000_000)) })
}

async function invalidRequests({ run, cluster, orders }: Setup): Promise<void> {
  const intact = new Rule('Reject a batch with a wrong CRC or length, and store nothing of it.')
  await orders.write(1, 'a')
  const batch = batchOf('x')
  const damaged = {
    'A batch with a wrong CRC': batch.with(batch.length - 2, 0),
    'An incomplete batch': batch.subarray(0, -3),
    'A batch without a whole header': batch.subarray(0, 10),
    'A batch whose length announces one more byte': batch.with(
      LENGTH_AT + 3,
      batch[LENGTH_AT + 3]! + 1,
    ),
  }
  for (const [what, records] of Object.entries(damaged)) {
    run.note(`${what} follows`)
    const result = await orders.send(1, 'x', { records }).response()
    intact.expectError(what, result, 'CORRUPT_MESSAGE')
    NO_OFFSETS.expect('baseOffset', result.baseOffset, -1)
  }
  await orders.write(1, 'b')
  await orders.expectConsumed(1, 'ab')

  const announced = new Rule(
    'Reject a partition that the controller has not announced, without waiting.',
  )
  const unknown = new Orders(cluster, 7)
  const error = 'UNKNOWN_TOPIC_OR_PARTITION'
  const waiting = { maxWaitMs: LONG_MS }
  announced.expectError('Produce for partition 7', await unknown.send(1, 'y').response(), error)
  announced.expectError(
    'Fetch for partition 7',
    await announced.explains(unknown.fetch(1, 0, waiting), 'hung'),
    error,
  )
  announced.expectError('ListOffsets for partition 7', await unknown.listOffset(1, LATEST), error)
  const topicData = [{ name: 'refunds', partitionData: [{ index: 0, records: batch }] }]
  const { responses } = await cluster.call(1, Produce, { acks: 1, timeoutMs: LONG_MS, topicData })
  const results = responses.flatMap(({ partitionResponses }) => partitionResponses)
  announced.expect('The number of results for the topic refunds', results.length, 1)
  announced.expectError('Produce for the topic refunds', results[0]!, error)
  NO_OFFSETS.expect('baseOffset', results[0]!.baseOffset, -1)
  NO_OFFSETS.expect('highWatermark', (await unknown.fetch(1, 0)).highWatermark, -1)
  NO_OFFSETS.expect('The offset from ListOffsets', (await unknown.listOffset(1, LATEST)).offset, -1)

  const range = new Rule(
    'Reject a fetchOffset below 0 or above the log end offset, without waiting.',
  )
  for (const offset of [3, -1]) {
    run.note(`A consumer fetched from offset ${offset}`)
    const result = await range.explains(orders.fetch(1, offset, waiting), 'hung')
    range.expectError(`A Fetch from offset ${offset}`, result, 'OFFSET_OUT_OF_RANGE')
    NO_OFFSETS.expect(
      'highWatermark and lastStableOffset',
      [result.highWatermark, result.lastStableOffset],
      [-1, -1],
    )
  }
}

async function longPolling({ run, cluster, orders }: Setup): Promise<void> {
  const holding = new Rule(
    'If there are no records, wait for maxWaitMs. Then respond without records or error.',
  )
  run.note(`A consumer fetched from the empty log, with maxWaitMs ${SHORT_WAIT_MS}`)
  const sentAt = run.nowMs
  noHint.expectError('The Fetch', await orders.fetch(1, 0, { maxWaitMs: SHORT_WAIT_MS }), 'NONE')
  // Timers can be coarse, and fire a little early.
  if (run.nowMs - sentAt < 0.9 * SHORT_WAIT_MS) {
    throw holding.failure('wrong-response', 'Node 1 responded before maxWaitMs had passed.')
  }

  run.note('The consumer fetched again, while a producer kept writing to another partition')
  const idle = orders.sendFetch(1, 0, { maxWaitMs: SHORT_WAIT_MS })
  await run.waitFor(`the response to a Fetch with maxWaitMs ${SHORT_WAIT_MS}`, async () => {
    await cluster.call(1, Produce, new Orders(cluster, 1).produceRequest('w'))
    return run.until(idle.hasResponse, 100)
  })

  const ordering = new Rule(
    'The responses on a connection keep the order of the requests, even if one has to wait.',
  )
  run.note('A consumer sent a Fetch that has to wait, and then ApiVersions')
  const connection = cluster.connect(1)
  connection.send(Fetch, orders.fetchRequest(0, { maxWaitMs: 200 }))
  await ordering.explains(connection.send(ApiVersions, {}).response(), 'wrong-response')

  const wakeUp = new Rule('Always wake up every waiting Fetch when records arrive.')
  run.note('Two consumers fetched with a maxWaitMs of one hour')
  const waiting = [1, 2].map(() => orders.sendFetch(1, 0, { maxWaitMs: LONG_MS }))
  await run.pause()
  await new Orders(cluster, 1).write(1, 'x')
  await orders.write(1, 'a')
  for (const pending of waiting) {
    noHint.expect(
      'The records of a waiting Fetch',
      formatRecords((await wakeUp.explains(pending.response(), 'hung')).records),
      '0:a',
    )
  }
  await expectPromptWakeUps(cluster, orders, 1)
}

/** Fails a broker that sleeps between its tests for records. */
async function expectPromptWakeUps(cluster: Cluster, orders: Orders, end: number): Promise<void> {
  const { run } = cluster
  run.note('A consumer kept fetching from the end, and a producer wrote while each Fetch waited')
  let lateCount = 0
  for (let round = 0; round - lateCount < PROMPT_WAKE_UPS_TO_PASS; round++) {
    const pending = orders.sendFetch(1, end + round, { maxWaitMs: LONG_MS })
    await run.pause(SETTLE_MS)
    // Each request has its own connection. On a used one, Nagle's algorithm can delay every
    // response by 40 ms, which would hide a short sleep.
    await cluster.call(1, Produce, orders.produceRequest('b'))
    await run.until(pending.hasResponse, LATE_MS)
    for (let i = 0; i < LATE_REQUESTS && !pending.hasResponse(); i++) {
      await cluster.call(1, ApiVersions, {})
    }
    if (!pending.hasResponse()) lateCount++
    await pending.response()
    if (lateCount < LATE_WAKE_UPS_TO_FAIL) continue
    throw new Rule(
      'Let each append wake up the waiting Fetch requests. Do not sleep between tests for records.',
    ).failure(
      'wrong-response',
      `In ${lateCount} of ${round + 1} tries, node 1 responded to a waiting Fetch more than ` +
        `${LATE_MS} ms after it had acknowledged the record, while it served other requests.`,
    )
  }
}
