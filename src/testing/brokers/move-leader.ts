// Moves the leadership of a partition as an administrator would: it makes the target the preferred
// replica, then runs a preferred leader election.
import { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { alterReassignments, electLeaders } from '../../client/admin/partitions.ts'

const TIMEOUT_MS = 30_000

interface Move {
  readonly topic: string
  readonly partition: number
  readonly to: number
}

export async function moveLeader(client: Client, { topic, partition, to }: Move): Promise<void> {
  client.invalidateTopic(topic)
  const found = (await client.topic(topic)).partitions.find(
    (one) => one.partitionIndex === partition,
  )
  if (found === undefined) throw usageFailure(`Topic ${topic} has no partition ${partition}.`)
  const { replicaNodes, leaderId } = found
  if (leaderId === to) return
  if (!replicaNodes.includes(to)) {
    const names = replicaNodes.join(', ')
    throw usageFailure(
      `Broker ${to} has no replica of ${topic}-${partition}. The replicas are on brokers ` +
        `${names}.`,
    )
  }
  const replicas = [to, ...replicaNodes.filter((id) => id !== to)]
  const ordered = await alterReassignments(client, [{ topic, partition, replicas }])
  check(ordered.errorCode || ordered.partitions[0]!.errorCode, topic, partition)
  check(await elect(client, { topic, partition, to }), topic, partition)
  client.invalidateTopic(topic)
}

/**
 * Runs the election and resolves with Kafka's error code. It retries, because a broker that has
 * just started is not in the ISR yet.
 */
async function elect(client: Client, { topic, partition, to }: Move): Promise<number> {
  const backoff = new Backoff(client.clock, { timeoutMs: TIMEOUT_MS, initialMs: 10, maxMs: 100 })
  for (;;) {
    const response = await electLeaders(client, 'preferred', [{ topic, partition }])
    const errorCode = response.errorCode || (response.partitions[0]?.errorCode ?? errors.NONE)
    if (errorCode !== errors.PREFERRED_LEADER_NOT_AVAILABLE) return errorCode
    const isRunning = (await client.metadata([])).brokers.some(({ nodeId }) => nodeId === to)
    if (!isRunning || !(await backoff.wait())) return errorCode
  }
}

function check(errorCode: number, topic: string, partition: number): void {
  if (errorCode === errors.NONE || errorCode === errors.ELECTION_NOT_NEEDED) return
  throw new KafkaError(errorCode, `move the leader of ${topic}-${partition}`)
}
