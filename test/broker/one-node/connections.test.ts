// Tests request ordering and the handling of invalid requests on connections to a complete broker.
import { beforeEach, describe, expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { handlers } from '../../../src/broker/handlers/index.ts'
import { batchOf, valuesIn } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import type { RawLink, Sent } from '../../support/raw-link.ts'
import { append, createTopic, fetchDraft, fetched, newTopic } from '../../support/requests.ts'
import { produceDraft, produced, read, sendFetch } from '../../support/requests.ts'
import { sampleOf, SHORT_STRIDE } from '../../support/sample.ts'

let bench: BrokerHarness
let link: RawLink

beforeEach(async () => {
  bench = await BrokerHarness.start()
  link = bench.link()
})

describe('pipelined requests', () => {
  const SOFTWARE = { clientSoftwareName: 'bench', clientSoftwareVersion: '1' }

  function sendCommit(offset: number): Sent<ResponseOf<typeof OffsetCommit>> {
    const partition = { partitionIndex: 0, committedOffset: offset, committedMetadata: '' }
    const topics = [{ name: 'letters', partitions: [partition] }]
    return link.send(OffsetCommit, 8, { groupId: 'g', memberId: '', topics })
  }
  function sendOffsetFetch(): Sent<ResponseOf<typeof OffsetFetch>> {
    const groups = [{ groupId: 'g', topics: [{ name: 'letters', partitionIndexes: [0] }] }]
    return link.send(OffsetFetch, 8, { groups, requireStable: false })
  }
  function sendListOffsets(topic: string): Sent<ResponseOf<typeof ListOffsets>> {
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
    return link.send(ListOffsets, 6, { replicaId: -1, isolationLevel: 0, topics })
  }
  const offsetIn = (sent: Sent<ResponseOf<typeof ListOffsets>>): number =>
    sent.response!.topics[0]!.partitions[0]!.offset

  /** Sends eleven requests and returns a function that checks their responses. */
  function round(i: number): () => void {
    const topic = `round-${i}`
    const created = link.send(CreateTopics, 5, { topics: [newTopic(topic, 1)], timeoutMs: 1000 })
    const described = link.send(Metadata, 9, {
      topics: [{ name: topic }],
      allowAutoTopicCreation: false,
    })
    const first = link.send(Produce, 9, produceDraft(topic, batchOf(['a']), { acks: 1 }))
    const second = link.send(Produce, 9, produceDraft(topic, batchOf(['b']), { acks: -1 }))
    const both = sendFetch(link, topic)
    const end = sendListOffsets(topic)
    const committed = sendCommit(i + 1)
    const offsets = sendOffsetFetch()
    link.sendOnly(Produce, 9, produceDraft(topic, batchOf(['c']), { acks: 0 }))
    const laterEnd = sendListOffsets(topic)
    const versions = link.send(ApiVersions, 3, SOFTWARE)
    const deleted = link.send(DeleteTopics, 5, { topicNames: [topic], timeoutMs: 1000 })
    const gone = sendFetch(link, topic)
    return () => {
      expect(created.response!.topics[0]!.errorCode).toBe(errors.NONE)
      expect(described.response!.topics[0]!.partitions[0]!.leaderId).toBe(1)
      expect([produced(first.response).baseOffset, produced(second.response).baseOffset]).toEqual([
        0, 1,
      ])
      expect(valuesIn(fetched(both.response).records)).toEqual(['a', 'b'])
      expect([offsetIn(end), offsetIn(laterEnd)]).toEqual([2, 3])
      expect(committed.response!.topics[0]!.partitions[0]!.errorCode).toBe(errors.NONE)
      const { committedOffset } = offsets.response!.groups[0]!.topics[0]!.partitions[0]!
      expect(committedOffset).toBe(i + 1)
      expect(versions.response!.errorCode).toBe(errors.NONE)
      expect(deleted.response!.responses[0]!.errorCode).toBe(errors.NONE)
      expect(fetched(gone.response).errorCode).toBe(errors.UNKNOWN_TOPIC_OR_PARTITION)
    }
  }

  test('a long chain of dependent requests gets its responses in order', () => {
    createTopic(link, 'letters')
    link.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
    // The link fails if a response arrives out of order.
    const checks = Array.from({ length: 9 }, (_, i) => round(i))
    bench.settle()
    for (const check of checks) check()
  })

  test('100 Produce requests get ascending offsets, and a following Fetch sees them all', () => {
    createTopic(link, 'letters')
    const values = Array.from({ length: 100 }, (_, i) => String(i))
    const sent = values.map((value, i) =>
      link.send(Produce, 9, produceDraft('letters', batchOf([value]), { acks: i % 2 ? 1 : -1 })),
    )
    const all = sendFetch(link, 'letters')
    bench.settle()
    expect(sent.map(({ response }) => produced(response).baseOffset)).toEqual(values.map(Number))
    expect(valuesIn(fetched(all.response).records)).toEqual(values)
  })
})

describe('a waiting request blocks later requests on its connection', () => {
  test('a Fetch blocks them until another connection produces records', () => {
    createTopic(link, 'letters')
    const poll = sendFetch(link, 'letters', { maxWaitMs: 5000 })
    const behind = link.send(Metadata, 9, { topics: [] })
    bench.advance(1000)
    expect([poll.response, behind.response]).toEqual([undefined, undefined])
    append(bench.link(), 'letters', ['a'])
    expect(valuesIn(fetched(poll.response).records)).toEqual(['a'])
    expect(behind.response).toBeDefined()
  })

  test('a Produce after a Fetch is not appended until the Fetch completes', () => {
    createTopic(link, 'letters')
    const poll = sendFetch(link, 'letters', { maxWaitMs: 1000 })
    const written = link.send(Produce, 9, produceDraft('letters', batchOf(['a'])))
    bench.advance(500)
    expect(read(bench.link(), 'letters')).toEqual([])
    bench.advance(600)
    expect(fetched(poll.response).records).toHaveLength(0)
    expect(produced(written.response).baseOffset).toBe(0)
  })

  test('a JoinGroup blocks them until the rebalance ends', () => {
    link.sendRequest(FindCoordinator, 4, { coordinatorKeys: ['g'] })
    const protocols = [{ name: 'range', metadata: Buffer.from('m') }]
    const draft = (memberId: string) => ({
      groupId: 'g',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      memberId,
      protocolType: 'consumer',
      protocols,
    })
    const join = (on: RawLink, memberId: string) => on.send(JoinGroup, 5, draft(memberId))
    const { memberId } = link.sendRequest(JoinGroup, 5, draft(''))
    const first = join(link, memberId)
    bench.advance(100)
    expect(first.response!.generationId).toBe(1)
    // A second member waits for the first to rejoin, and so do its later requests.
    const other = bench.link()
    const { memberId: otherId } = other.sendRequest(JoinGroup, 5, draft(''))
    const second = join(other, otherId)
    const behind = other.send(Metadata, 9, { topics: [] })
    bench.advance(1000)
    expect([second.response, behind.response]).toEqual([undefined, undefined])
    const again = join(link, memberId)
    bench.advance(100)
    expect(again.response!.generationId).toBe(2)
    expect(second.response!.generationId).toBe(2)
    expect(behind.response).toBeDefined()
  })
})

describe('an invalid request is logged and closes only its own connection', () => {
  let other: RawLink

  beforeEach(() => {
    other = bench.link()
    createTopic(other, 'letters')
  })

  function expectClosed(says: string): void {
    bench.settle()
    bench.advance(10_000)
    expect(link.state()).toBe('closed')
    expect(bench.lines.filter((line) => line.includes('closed'))).toHaveLength(1)
    expect(bench.lines.join('\n')).toContain(says)
    expect(other.state()).toBe('open')
    append(other, 'letters', ['still here'])
    expect(read(other, 'letters')).toEqual(['still here'])
    expect(bench.failures).toEqual([])
  }

  test.each([4, 52, 59, 999, -1])('the unadvertised API key %i', (key) => {
    expect(handlers.some(({ api }) => api.key === key)).toBe(false)
    link.sendAny(key, 0, Buffer.alloc(20))
    expectClosed(`API key ${key}`)
  })

  test.each(
    sampleOf(
      handlers.filter(({ api }) => api.key !== 18),
      SHORT_STRIDE,
    ),
  )('$api.name in a version above its range', ({ api, max }) => {
    link.sendAny(api.key, max + 1, Buffer.alloc(20))
    expectClosed(api.name)
  })

  test.each([0, 1, 2])(
    'Produce v%i, which is advertised only for old librdkafka versions',
    (version) => {
      link.sendAny(0, version, Buffer.alloc(20))
      expectClosed('Produce')
    },
  )

  test('a truncated body', () => {
    link.exchange(Metadata, 9, Buffer.from([5, 1]))
    expectClosed('Metadata')
  })

  test('an array that claims more elements than there are bytes', () => {
    const body = Buffer.alloc(20)
    body.writeInt32BE(2 ** 31 - 1, 0)
    link.exchange(Metadata, 1, body)
    expectClosed('connection')
  })

  test('a frame that announces 2 GiB', () => {
    link.bytes(Buffer.from([0x7f, 0xff, 0xff, 0xff, 0, 3, 0, 9]))
    expectClosed('2147483647')
  })

  test('a frame of a negative length', () => {
    link.bytes(Buffer.from([0xff, 0xff, 0xff, 0xff, 0, 3, 0, 9]))
    expectClosed('-1')
  })

  test('a frame that is too short for a header', () => {
    link.bytes(Buffer.from([0, 0, 0, 3, 0, 3, 0]))
    expectClosed('header')
  })

  test('an HTTP request, which the log identifies as HTTP', () => {
    link.bytes(Buffer.from('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n'))
    expectClosed('HTTP')
  })

  test('a TLS ClientHello, which the log identifies as TLS', () => {
    link.bytes(Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3]))
    expectClosed('TLS')
  })

  test('responses to earlier requests still arrive', () => {
    const before = link.send(Metadata, 9, { topics: [] })
    link.sendAny(999, 0, Buffer.alloc(4))
    const behind = link.send(Metadata, 9, { topics: [] })
    expectClosed('API key 999')
    expect(before.response).toBeDefined()
    expect(behind.response).toBeUndefined()
  })
})

describe('trailing bytes after a request body are ignored, as in Apache Kafka', () => {
  test('ApiVersions v0 with one trailing byte', () => {
    const sent = link.exchange(ApiVersions, 0, Buffer.alloc(1))
    bench.settle()
    expect(sent.response!.errorCode).toBe(errors.NONE)
  })

  test('Metadata 13 for all topics, as librdkafka 2.16.0 sends it', () => {
    createTopic(link, 'letters')
    const sent = link.exchange(Metadata, 13, Buffer.from('00000000010000', 'hex'))
    const behind = link.send(Metadata, 9, { topics: [] })
    bench.settle()
    expect(sent.response!.topics.map(({ name }) => name)).toContain('letters')
    expect(behind.response).toBeDefined()
    expect(link.state()).toBe('open')
  })
})

test('serves a request that arrives one byte at a time', () => {
  createTopic(link, 'letters')
  append(link, 'letters', ['a'])
  const slow = bench.link()
  const pieces: Buffer[] = []
  const whole = slow.bytes.bind(slow)
  slow.bytes = (bytes) => void pieces.push(Buffer.from(bytes))
  const sent = slow.send(Fetch, 12, fetchDraft('letters'))
  for (const byte of Buffer.concat(pieces)) {
    whole(Buffer.from([byte]))
    bench.advance(1000)
  }
  expect(valuesIn(fetched(sent.response).records)).toEqual(['a'])
})

test('a connection that is idle for too long is closed', async () => {
  const short = await BrokerHarness.start({ set: ['connections.max.idle.ms=10000'] })
  const idle = short.link()
  const busy = short.link()
  for (let i = 0; i < 5; i++) {
    short.advance(4000)
    busy.sendRequest(Metadata, 9, { topics: [] })
  }
  expect(idle.state()).toBe('closed')
  expect(busy.state()).toBe('open')
})
