import { beforeEach, expect, test } from 'vitest'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { errors } from '../../../protocol/errors.ts'
import { alterReplicaLogDirs } from '../../../src/broker/handlers/34-alter-replica-log-dirs.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import type { RawLink } from '../../support/raw-link.ts'
import { createTopic } from '../../support/requests.ts'
import { versionsOf } from './group-harness.ts'

let link: RawLink

beforeEach(async () => {
  link = (await BrokerHarness.start()).link()
  createTopic(link, 'letters', { partitions: 2 })
})

test.each(versionsOf(alterReplicaLogDirs))(
  'version %i leaves partitions where they are',
  (version) => {
    const topics = [
      { name: 'letters', partitions: [0, 9] },
      { name: 'nowhere', partitions: [0] },
    ]
    const codes = (path: string) =>
      link
        .sendRequest(AlterReplicaLogDirs, version, { dirs: [{ path, topics }] })
        .results.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode))
    const unknown = errors.UNKNOWN_TOPIC_OR_PARTITION
    expect(codes(DATA)).toEqual([errors.NONE, unknown, unknown])
    expect(new Set(codes('/elsewhere'))).toEqual(new Set([errors.LOG_DIR_NOT_FOUND]))
  },
)

test('responds with one entry for a topic whose partitions go to different directories', () => {
  const dirs = [DATA, '/elsewhere'].map((path, index) => {
    return { path, topics: [{ name: 'letters', partitions: [index] }] }
  })
  const partitions = [
    { partitionIndex: 0, errorCode: errors.NONE },
    { partitionIndex: 1, errorCode: errors.LOG_DIR_NOT_FOUND },
  ]
  const { results } = link.sendRequest(AlterReplicaLogDirs, 2, { dirs })
  expect(results).toMatchObject([{ topicName: 'letters', partitions }])
})
