// Describes the cluster and its nodes, and unregisters brokers.
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { DescribeCluster } from '../../../protocol/api/60-describe-cluster.ts'
import { UnregisterBroker } from '../../../protocol/api/64-unregister-broker.ts'
import { ENDPOINT_TYPE } from '../../../protocol/codes.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client, type ClusterMetadata, type SendOptions } from '../client.ts'
import { type AdminResult, toController } from './requests.ts'
import { persist, sendAdmin, topicError } from './retries.ts'

/** The first version of DescribeCluster that can list fenced brokers. */
const FENCED_BROKERS_VERSION = 2

interface ClusterQuery {
  /** Whether to list the controllers instead of the brokers. */
  readonly ofControllers?: boolean
  /** Listing fenced brokers needs Apache Kafka 4.0. */
  readonly withFenced?: boolean | 'if supported'
  /** Whether to report the operations that this user may perform on the cluster. */
  readonly withOperations?: boolean
  readonly to?: number
}

export function describeCluster(
  client: Client,
  { ofControllers = false, withFenced = false, withOperations = false, to }: ClusterQuery = {},
): Promise<ResponseOf<typeof DescribeCluster>> {
  return persist(client, async () => {
    const link = await client.link(to)
    const isSupported = (link.version(DescribeCluster) ?? 0) >= FENCED_BROKERS_VERSION
    const draft = {
      includeClusterAuthorizedOperations: withOperations,
      includeFencedBrokers: withFenced === 'if supported' ? isSupported : withFenced,
      endpointType: ENDPOINT_TYPE[ofControllers ? 'controllers' : 'brokers'],
    }
    return link.call({ api: DescribeCluster, draft })
  })
}

/**
 * Returns what one broker knows about the brokers and `topics` (null: all topics). Unlike
 * `Client.metadata`, it neither caches the response nor makes the client use the advertised
 * addresses. `withOperations` adds the operations that this user may perform on each topic.
 */
export function peekMetadata(
  client: Client,
  topics: readonly string[] | null,
  { withOperations = false, ...options }: SendOptions & { readonly withOperations?: boolean } = {},
): Promise<ClusterMetadata> {
  const draft = {
    topics: topics?.map((name) => ({ name })) ?? null,
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: withOperations,
  }
  return sendAdmin(client, Metadata, draft, { ...options, errorOf: topicError })
}

export async function unregisterBroker(client: Client, brokerId: number): Promise<AdminResult> {
  return sendAdmin(
    client,
    UnregisterBroker,
    { brokerId },
    { ...(await toController(client)), isOnce: true },
  )
}
