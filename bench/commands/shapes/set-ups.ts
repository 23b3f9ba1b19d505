// The broker and the states of a cluster that the shapes of commands start from.
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'
import {
  alterShareGroupOffsets,
  type Client,
  commitOffsets,
  coordinatorOf,
  type GroupOffsets,
  produce,
  TransactionalProducer,
} from '../../../src/client/index.ts'
import { type SetUp, type Stage, times } from './stage.ts'

/** The usual number of topics, partitions, groups, members, transactions and ACLs. */
const USUAL_COUNT = 100
/** The partitions of the topic 'orders', which every one of many groups reads. */
export const ORDERS_PARTITIONS = 12
const LONG_TIMEOUT_MS = 900_000
const AUTHORIZER = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
]
const SETTINGS = [
  `group.consumer.session.timeout.ms=${LONG_TIMEOUT_MS}`,
  `group.consumer.max.session.timeout.ms=${LONG_TIMEOUT_MS}`,
]
const RECORD = { key: null, value: Buffer.from('value') }

export function countOf(stage: Stage): number {
  return USUAL_COUNT * stage.scale
}

export function namesOf(stage: Stage, prefix: string): string[] {
  return times(countOf(stage), (i) => `${prefix}-${i}`)
}

/** The command that starts the stage's broker in the background. */
function startLine(stage: Stage, more: readonly string[] = []): string {
  const settings = [...SETTINGS, ...more].map((setting) => `--set ${setting}`).join(' ')
  const ports = `--port ${stage.port} --schema-registry-port ${stage.port + 1}`
  // Only a broker with a console watches its clients.
  const consolePort = `--console-port ${stage.port + 2}`
  return `start --detach -d ${stage.path('data')} ${ports} ${consolePort} ${settings}`
}

export async function startBroker(stage: Stage, more: readonly string[] = []): Promise<void> {
  await stage.run(startLine(stage, more))
  const { output } = await stage.run(`status --json -d ${stage.path('data')}`)
  stage.brokerPids = [(JSON.parse(output) as { pid: number }).pid]
}

export function stopBroker(stage: Stage): Promise<unknown> {
  return stage.run(`stop -d ${stage.path('data')}`)
}

export const broker: SetUp = async (stage) => {
  stage.onClose(() => stopBroker(stage))
  await startBroker(stage)
  await stage.connect()
  await createFilled(stage.client, ['orders'], ORDERS_PARTITIONS)
  // The first group creates the offsets topic.
  await commitOffsets(stage.client, 'first', startsOf(['orders'], ORDERS_PARTITIONS))
}

/** The topics topic-N, with one record each, and the group 'of-topics' that has read none. */
export const manyTopics: SetUp = async (stage) => {
  await stage.prepare([broker])
  await createFilled(stage.client, namesOf(stage, 'topic'), 1)
  await commitOffsets(stage.client, 'of-topics', startsOf(namesOf(stage, 'topic'), 1))
}

/** The topic 'wide', with one record in each partition, and the group 'of-partitions'. */
export const manyPartitions: SetUp = async (stage) => {
  await stage.prepare([broker])
  await createFilled(stage.client, ['wide'], countOf(stage))
  await commitOffsets(stage.client, 'of-partitions', startsOf(['wide'], countOf(stage)))
}

/** The empty groups group-N, with offsets in 'orders'. */
export const manyGroups: SetUp = async (stage) => {
  await stage.prepare([broker])
  const offsets = startsOf(['orders'], ORDERS_PARTITIONS)
  await Promise.all(namesOf(stage, 'group').map((id) => commitOffsets(stage.client, id, offsets)))
}

/** The empty share groups share-N, with offsets in 'orders'. */
export const manyShareGroups: SetUp = async (stage) => {
  await stage.prepare([broker])
  for (const id of namesOf(stage, 'share'))
    await alterShareGroupOffsets(stage.client, id, startsOf(['orders'], 1))
}

/** The group 'crowd', whose members subscribe to 'wide'. */
export const manyMembers: SetUp = async (stage) => {
  await stage.prepare([manyPartitions])
  const to = await coordinatorOf(stage.client, 'crowd')
  const join = { memberEpoch: 0, rebalanceTimeoutMs: LONG_TIMEOUT_MS, topicPartitions: [] }
  for (const memberId of namesOf(stage, 'member')) {
    const draft = { ...join, groupId: 'crowd', memberId, subscribedTopicNames: ['wide'] }
    check([await stage.client.send(ConsumerGroupHeartbeat, draft, { to })])
  }
}

/** The open transactions txn-N. */
export const manyTransactions: SetUp = async (stage) => {
  await stage.prepare([broker])
  await createFilled(stage.client, ['payments'], 1)
  for (const transactionalId of namesOf(stage, 'txn')) {
    const options = { client: stage.client, transactionalId, transactionTimeoutMs: LONG_TIMEOUT_MS }
    const producer = await TransactionalProducer.open(options)
    const record = { ...RECORD, headers: [], timestamp: Date.now(), partition: 0 }
    const failure = await new Promise((resolve) => producer.send('payments', record, resolve))
    if (failure instanceof Error) throw failure
    await producer.close()
  }
}

/** One ACL for each of the topics topic-N. The broker restarts with an authorizer. */
export const manyAcls: SetUp = async (stage) => {
  await stage.prepare([broker])
  await stopBroker(stage)
  await startBroker(stage, AUTHORIZER)
  const allowRead = { resourceType: 2, host: '*', operation: 3, permissionType: 3 }
  const creations = namesOf(stage, 'topic').map((resourceName) => {
    return { ...allowRead, resourceName, principal: 'User:alice' }
  })
  check((await (await stage.connect()).send(CreateAcls, { creations })).results)
}

/** Returns a set-up that creates the empty topics PREFIX-N, unless they exist. */
export function emptyTopics(prefix: string): SetUp {
  return async (stage) => {
    await stage.prepare([broker])
    await stage.run(
      `topics create ${namesOf(stage, prefix).join(' ')} --if-not-exists -b ${stage.servers}`,
    )
  }
}

/** Creates topics with one record in each partition. */
export async function createFilled(
  client: Client,
  names: readonly string[],
  numPartitions: number,
): Promise<void> {
  const topics = names.map((name) => ({ name, numPartitions }))
  check(await createTopics(client, topics))
  const records = times(numPartitions, (partition) => ({ ...RECORD, partition }))
  await Promise.all(names.map((name) => produce(client, name, records)))
}

/** Returns offset 0 for each partition. */
export function startsOf(topics: readonly string[], partitions: number): GroupOffsets {
  return new Map(topics.map((topic) => [topic, new Map(times(partitions, (i) => [i, 0]))]))
}

function check(results: readonly { readonly errorCode: number }[]): void {
  const failed = results.find(({ errorCode }) => errorCode !== 0)
  if (failed !== undefined) throw new Error(`The set-up failed: ${JSON.stringify(failed)}`)
}
