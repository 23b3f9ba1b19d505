// Tests that data directories written by a single node of a released version open without data
// loss. Each is opened as an in-memory copy, with the clock set to the time at which it was
// written. write.py recorded the expected contents from what the clients sent.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, test } from 'vitest'
import { Produce } from '../../protocol/api/00-produce.ts'
import { Fetch } from '../../protocol/api/01-fetch.ts'
import { Metadata } from '../../protocol/api/03-metadata.ts'
import { OffsetFetch } from '../../protocol/api/09-offset-fetch.ts'
import { DescribeConfigs } from '../../protocol/api/32-describe-configs.ts'
import { errors } from '../../protocol/errors.ts'
import { putInt32 } from '../../protocol/records/int.ts'
import { ATTRIBUTES_AT, BASE_SEQUENCE_AT, CRC_AT, LENGTH_AT } from '../../protocol/records/batch.ts'
import { crc32c } from '../../protocol/records/crc32c.ts'
import { RESOURCE_BROKER, RESOURCE_TOPIC } from '../../src/broker/controller/image.ts'
import { verifyLog } from '../../storage/inspect/verify.ts'
import { batchesIn, recordsIn } from '../support/batches.ts'
import { BrokerHarness, DATA } from '../support/broker-harness.ts'
import type { RawLink } from '../support/raw-link.ts'
import { fetchDraft, fetched, offsetAt, produced, produceDraft } from '../support/requests.ts'
import { sampleOf } from '../support/sample.ts'
import { type Contents, copyInto, readFrom } from './contents.ts'

const EARLIEST = -2
const LATEST = -1

const here = import.meta.dirname
const directories = readdirSync(here, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .flatMap(({ name }) =>
    readdirSync(path.join(here, name), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map((entry) => `${name}/${entry.name}`)
      .filter((directory) => existsSync(path.join(here, directory, 'meta.properties'))),
  )

test('there are fixtures of a cleanly stopped and of a killed broker', () => {
  expect(directories).toEqual(expect.arrayContaining(['5f1cce0/clean', '5f1cce0/killed']))
})

describe.each(sampleOf(directories, 3))('the directory %s', (name) => {
  const contents = JSON.parse(readFileSync(path.join(here, `${name}.json`), 'utf8')) as Contents
  const open = (): Promise<BrokerHarness> =>
    BrokerHarness.start({
      epoch: contents.writtenAt,
      prepare: (files) => copyInto(files, path.join(here, name), DATA),
    })

  test('contains everything that was sent, also after another stop and another kill', async () => {
    const bench = await open()
    expectWhole(bench, contents)
    await bench.stop()
    expect(verifyLog(bench.memory, DATA).filter(({ severity }) => severity !== 'note')).toEqual([])
    await bench.start()
    expectWhole(bench, contents)
    bench.crash()
    await bench.start()
    expectWhole(bench, contents)
    expect(bench.lines.filter((line) => /^(WARN|ERROR)/.test(line))).toEqual([])
  })

  test('continues the sequence numbers of its idempotent producer', async () => {
    const bench = await open()
    const link = bench.link()
    const { end } = contents.topics['numbers']![0]!
    const batch = lastBatch(link, 'numbers')
    const count = recordsIn(batch).length
    const send = (bytes: Uint8Array): [number, number] => {
      const reply = link.sendRequest(Produce, 9, produceDraft('numbers', bytes, { acks: -1 }))
      return [produced(reply).errorCode, produced(reply).baseOffset]
    }
    // Resend the batch, as a client does that received no response.
    expect(send(batch)).toEqual([errors.NONE, end - count])
    expect(send(shifted(batch, count + 1))[0]).toBe(errors.OUT_OF_ORDER_SEQUENCE_NUMBER)
    expect(send(shifted(batch, count))).toEqual([errors.NONE, end])
    expect(offsetAt(link, 'numbers', LATEST).offset).toBe(end + count)
  })
})

function expectWhole(bench: BrokerHarness, contents: Contents): void {
  const broker = bench.broker()
  expect([broker.clusterId, broker.nodeId]).toEqual([contents.clusterId, contents.nodeId])
  const link = bench.link()
  const { topics } = link.sendRequest(Metadata, 12, { topics: null })
  const users = topics.filter(({ isInternal }) => !isInternal)
  expect(Object.fromEntries(users.map((topic) => [topic.name, topic.partitions.length]))).toEqual(
    Object.fromEntries(Object.entries(contents.topics).map(([name, { length }]) => [name, length])),
  )
  for (const [topic, partitions] of Object.entries(contents.topics)) {
    for (const [partition, expected] of partitions.entries()) {
      const start = offsetAt(link, topic, EARLIEST, partition).offset
      const end = offsetAt(link, topic, LATEST, partition).offset
      const records = readFrom(link, topic, partition, start)
      expect({ topic, partition, start, end, records }).toEqual({ topic, partition, ...expected })
    }
  }
  expect(committedIn(link, contents)).toEqual(contents.groups)
  for (const { type, name, values } of contents.configs) {
    expect(configsOf(link, type, name, Object.keys(values))).toEqual(values)
  }
}

function committedIn(link: RawLink, contents: Contents): Contents['groups'] {
  const groups = Object.keys(contents.groups).map((groupId) => ({ groupId, topics: null }))
  const reply = link.sendRequest(OffsetFetch, 8, { groups, requireStable: false })
  return Object.fromEntries(
    reply.groups.map((group) => [
      group.groupId,
      Object.fromEntries(
        group.topics.map((topic) => [
          topic.name,
          Object.fromEntries(
            topic.partitions.map(({ partitionIndex, committedOffset, metadata }) => [
              partitionIndex,
              { offset: committedOffset, metadata },
            ]),
          ),
        ]),
      ),
    ]),
  ) as Contents['groups']
}

function configsOf(
  link: RawLink,
  type: 'topic' | 'broker',
  resourceName: string,
  configurationKeys: string[],
): Record<string, string | null> {
  const resourceType = type === 'topic' ? RESOURCE_TOPIC : RESOURCE_BROKER
  const resources = [{ resourceType, resourceName, configurationKeys }]
  const { configs } = link.sendRequest(DescribeConfigs, 4, { resources }).results[0]!
  return Object.fromEntries(configs.map(({ name, value }) => [name, value]))
}

/** Returns the newest batch of partition 0 as its producer sent it. */
function lastBatch(link: RawLink, topic: string): Buffer {
  const reply = fetched(link.sendRequest(Fetch, 12, fetchDraft(topic)))
  const batch = batchesIn(reply.records).at(-1)!
  const sent = Buffer.from(batch.buffer.subarray(batch.start, batch.end))
  // The broker assigned the base offset. A producer sends 0.
  sent.fill(0, 0, LENGTH_AT)
  return sent
}

/** Returns the batch with its base sequence increased by `by`. */
function shifted(batch: Buffer, by: number): Buffer {
  const copy = Buffer.from(batch)
  putInt32(copy, BASE_SEQUENCE_AT, copy.readInt32BE(BASE_SEQUENCE_AT) + by)
  putInt32(copy, CRC_AT, crc32c(copy, ATTRIBUTES_AT, copy.length))
  return copy
}
