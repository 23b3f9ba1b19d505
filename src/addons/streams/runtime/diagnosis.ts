// Asks the cluster why topics cannot be read or written.
import { errors } from '../../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../../../client/index.ts'
import { printedCommand } from '../../../client/printed-command.ts'
import { messageOf } from '../errors.ts'
import { peekMetadata } from '../../../client/admin/cluster.ts'
import { addAuthenticationHint } from './login.ts'
import { listOf } from './waits.ts'

export interface Cause {
  readonly id: string
  /** The affected topic, or null for all topics. */
  readonly topic: string | null
  readonly problem: string | null
  readonly remedy: string
}

/** Never rejects. Finds no cause if the broker that it asks does not respond in time. */
export type Diagnose = (topics: readonly string[]) => Promise<Cause[]>

const TIMEOUT_MS = 1500

export function diagnosisOf(shared: Client, isInternal: (topic: string) => boolean): Diagnose {
  const { clock } = shared
  // The stalled request may block the connections of the shared client.
  let client = shared.fork()
  return async (names) => {
    if (names.length === 0) return []
    const request = client
    const alarm = clock.at(clock.monotonic() + TIMEOUT_MS, () => {
      client = shared.fork()
      void request.close()
    })
    try {
      const { topics } = await peekMetadata(request, names).catch(addAuthenticationHint)
      return topics.flatMap((topic) => causeOf(shared, topic, isInternal(topic.name!)) ?? [])
    } catch (error) {
      if (request !== client) return []
      const remedy = 'Check that the brokers are running, and that bootstrapServers is correct'
      return [{ id: 'unreachable', topic: null, problem: messageOf(error), remedy }]
    } finally {
      alarm.cancel()
    }
  }
}

function causeOf(
  { target }: Client,
  { name: topic, errorCode, partitions }: TopicMetadata,
  isInternal: boolean,
): Cause | null {
  // A missing internal topic is still being created, or else TopicWatch stops the application.
  if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION && !isInternal) {
    const command = printedCommand(target, 'topics', 'create', topic!)
    const remedy = `Correct the name, or create the topic: ${command}`
    return { id: `missing ${topic}`, topic, problem: `topic ${topic} does not exist`, remedy }
  }
  if (errorCode === errors.TOPIC_AUTHORIZATION_FAILED) {
    const problem = `access to topic ${topic} is denied (TOPIC_AUTHORIZATION_FAILED)`
    return { id: `denied ${topic}`, topic, problem, remedy: "Check the application's ACLs" }
  }
  const offline = partitions.filter(({ leaderId }) => leaderId < 0)
  if (offline.length === 0) return null
  const names = listOf(offline.map(({ partitionIndex }) => `${topic}-${partitionIndex}`))
  const brokers = listOf(offline.flatMap(({ replicaNodes }) => replicaNodes.map(String)))
  const problem = `${names} ${offline.length === 1 ? 'has' : 'have'} no leader`
  const remedy = `Start the brokers that have the replicas (node IDs: ${brokers})`
  return { id: `offline ${topic}`, topic, problem, remedy }
}
