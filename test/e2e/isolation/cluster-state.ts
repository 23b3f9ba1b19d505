// The last part of test B: it observes the state that does not depend on the application.
import kafkajs from 'kafkajs'
import type { TestKafka } from '../../../src/testing/index.ts'
import { until } from '../../support/until.ts'
import type { Scenario } from './scenarios.ts'
import { callRegistry, withAdmin, withDevice } from './side-clients.ts'

export type ClusterState = Record<string, unknown>

/** Also writes records, so call it only once between two resets. */
export async function observeState(kafka: TestKafka, scenario: Scenario, timeoutMs: number) {
  // A transaction that is still open would hide these records.
  await kafka.produce('notes', { partition: 0, value: 'b' }, { partition: 1, value: 'b' })
  return {
    'records of notes': await recordsOf(kafka, 'notes'),
    faults: kafka.faults.list().length,
    hazards: kafka.hazards.list().length,
    ...(scenario.variant !== 'bare' && {
      ...(await seedState(kafka, timeoutMs)),
      ...(await mqttState(kafka, timeoutMs)),
    }),
    ...(await topicState(kafka)),
  }
}

function topicState(kafka: TestKafka): Promise<ClusterState> {
  return withAdmin(kafka, async (admin) => {
    const topics = (await admin.fetchTopicMetadata()).topics
      .filter(({ name }) => !name.startsWith('_'))
      .sort((a, b) => a.name.localeCompare(b.name))
    for (const { partitions } of topics) partitions.sort((a, b) => a.partitionId - b.partitionId)
    const list = (describe: (partition: kafkajs.PartitionMetadata) => number) =>
      topics.map(({ name, partitions }) => `${name}=${partitions.map(describe)}`).join(' ')
    const type = kafkajs.ConfigResourceTypes.TOPIC
    const { resources } = await admin.describeConfigs({
      includeSynonyms: false,
      resources: [{ type, name: 'notes', configNames: ['retention.ms'] }],
    })
    return {
      brokers: (await admin.describeCluster()).brokers.length,
      partitions: topics.map(({ name, partitions }) => `${name}=${partitions.length}`).join(' '),
      leaders: list(({ leader }) => leader),
      'ISR sizes': list(({ isr }) => isr.length),
      'retention.ms of notes': resources[0].configEntries[0].configValue,
    }
  })
}

async function seedState(kafka: TestKafka, timeoutMs: number): Promise<ClusterState> {
  const customers = await kafka.records('customers')
  return {
    'seeded records': customers.map((record) => [record.offset, record.key, record.decoded()]),
    'lag of the seeded group': await kafka.lag('audit', { timeoutMs }),
    subjects: await callRegistry(kafka, 'GET', '/subjects?deleted=true'),
    'schema versions': await callRegistry(kafka, 'GET', '/subjects/customers-value/versions'),
    compatibility: await callRegistry(kafka, 'GET', '/config'),
  }
}

function mqttState(kafka: TestKafka, timeoutMs: number): Promise<ClusterState> {
  return withDevice(kafka, 'display', async (device, received, hadSession) => {
    await device.subscribeAsync('meters/#', { qos: 1 })
    // Retained and queued messages arrive before this message.
    await device.publishAsync('meters/b', 'b', { qos: 1 })
    await until('the MQTT message', timeoutMs, () => received.includes('meters/b b'))
    return {
      'MQTT session': hadSession,
      'MQTT messages': received,
      'records of readings': await recordsOf(kafka, 'readings'),
    }
  })
}

async function recordsOf(kafka: TestKafka, topic: string): Promise<string[]> {
  const records = await kafka.records(topic)
  return records.map(({ partition, offset, value }) => `${partition}@${offset} ${value}`)
}
