// Checks that an application can use transactions, and that none of an earlier owner is still open.
import { TxnOffsetCommit } from '../../../../protocol/api/28-txn-offset-commit.ts'
import { RESOURCE_BROKER } from '../../../../protocol/codes.ts'
import { errors } from '../../../../protocol/errors.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import {
  type Client,
  type Consumer,
  Coordinator,
  hasCode,
  KafkaError,
  LATEST,
  listOffsets,
} from '../../../client/index.ts'
import { TRANSACTION_TIMEOUT_MS } from '../../../client/producer/transactional-producer.ts'
import { brokerVersionProblem, REPLICATION_FACTOR, replicaProblem } from '../checks/transactions.ts'
import { throwIfAny } from '../errors.ts'
import type { KafkaStreamsOptions } from '../options.ts'
import type { Topology } from '../topology.ts'
import { createTopics } from '../../../client/admin/topics.ts'
import { fenceProducer } from '../../../client/admin/transactions.ts'
import type { Names, PlannedTask } from './plan.ts'
import { endOf } from './restore.ts'

const STATE_TOPIC = '__transaction_state'

/** Returns false for at-least-once processing, and for an application that writes no records. */
export function needsTransactions(topology: Topology, options: KafkaStreamsOptions): boolean {
  if (options.processingGuarantee === 'at_least_once') return false
  return (
    topology.stores().length > 0 ||
    topology.whole().nodes.some(({ kind }) => kind === 'sink') ||
    [options.failedRecords, options.unreadableRecords].some((one) => typeof one === 'object')
  )
}

export function transactionalIdOf(applicationId: string, task: string): string {
  return `${applicationId}-${task}`
}

/**
 * Looks up a transaction coordinator once, without fencing a running instance. Rejects with
 * StreamsError on proof that the cluster cannot run transactions.
 */
export async function requireTransactions(client: Client, applicationId: string): Promise<void> {
  throwIfAny(brokerVersionProblem((await client.link()).version(TxnOffsetCommit) ?? 0))
  const transactionalId = transactionalIdOf(applicationId, '0_0')
  try {
    await new Coordinator(client, 'transaction', transactionalId, { patienceMs: 0 }).find()
  } catch (error) {
    if (hasCode(error, errors.COORDINATOR_NOT_AVAILABLE))
      await requireEnoughBrokers(client, applicationId)
    throw error
  }
}

/** A broker creates the state topic at the first lookup, but only with all of its replicas. */
async function requireEnoughBrokers(client: Client, applicationId: string): Promise<void> {
  const { brokers, topics } = await client.metadata([STATE_TOPIC])
  if (topics[0]?.errorCode !== errors.UNKNOWN_TOPIC_OR_PARTITION || brokers.length === 0) return
  const broker = String(brokers[0]!.nodeId)
  const keys = [REPLICATION_FACTOR, 'samsa.profile']
  const [described] = await describeConfigs(client, RESOURCE_BROKER, [broker], { keys })
  const [factor, profile] = keys.map((key) => described?.configs.find(({ name }) => name === key))
  const needed = Number(factor?.value ?? 0)
  const problem = replicaProblem({ brokers: brokers.length, needed, profile: profile?.value })
  if (problem === null) return
  // A broker that is down can get a replica too, so only the controller knows for certain.
  const probe = { name: `${applicationId}-replicas`, numPartitions: 1, replicationFactor: needed }
  const [result] = await createTopics(client, [probe], { validateOnly: true })
  if (result?.errorCode === errors.INVALID_REPLICATION_FACTOR) throw problem
}

/** Fences the producer with this ID, and aborts its open transaction. */
export function fence(client: Client, transactionalId: string): Promise<void> {
  return fenceProducer(client, transactionalId, TRANSACTION_TIMEOUT_MS)
}

/**
 * Rejects with a retriable error while a transaction has offsets or changelog records of the task.
 * That transaction can have the ID of a task that another instance has yet to fence.
 * Afterwards the state can be restored, because a former owner can no longer commit (KIP-447).
 */
export async function requireNoOpenTransaction(
  { client, consumer, names }: { client: Client; consumer: Consumer; names: Names },
  { part, partition, topics }: PlannedTask,
): Promise<void> {
  await consumer.committed(topics.map((topic) => ({ topic, partition })))
  for (const { name } of part.stores) {
    const topic = names.changelog(name)
    const highWatermark =
      (await listOffsets(client, topic, [partition], LATEST)).get(partition) ?? 0
    if ((await endOf(client, { topic, partition })) >= highWatermark) continue
    const what = `Cannot restore from ${topic}-${partition} until its open transaction has ended`
    throw new KafkaError(errors.CONCURRENT_TRANSACTIONS, what)
  }
}
