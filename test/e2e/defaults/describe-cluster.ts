// Reads the defaults that a client can see in a cluster's responses.
import * as protocol from '../../../protocol/index.ts'
import type { ClusterClient } from '../apache-kafka/cluster-client.ts'
import type { Cell, Outcome } from './cell.ts'

const INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state', '__share_group_state']
const RESOURCE_TOPIC = 2

export async function createInternalTopics(client: ClusterClient): Promise<void> {
  const keys = ['group', 'transaction', 'group:AAAAAAAAAAAAAAAAAAAAAg:0']
  for (const [keyType, key] of keys.entries()) {
    await client.retry(`the coordinator of ${key}`, async (node) => {
      const request = { keyType, coordinatorKeys: [key] }
      return (await client.send(node, protocol.FindCoordinator, 6, request))?.coordinators[0]
    })
  }
  await client.waitForFullIsr(...INTERNAL_TOPICS)
}

export async function describeCluster({ topic, options }: Cell): Promise<Outcome> {
  const { client } = options.target
  await topic.create(-1)
  await topic.read()
  const describe = async (name: string) => {
    const configurationKeys = ['min.insync.replicas']
    const resources = [{ resourceType: RESOURCE_TOPIC, resourceName: name, configurationKeys }]
    const response = await client.send(1, protocol.DescribeConfigs, 4, { resources })
    const states = await client.describe(1, name)
    const minIsr = Number(response!.results[0]!.configs[0]!.value)
    return { ...states[0]!, partitions: states.length, minIsr }
  }
  const created = await describe(topic.name)
  const internal = await Promise.all(INTERNAL_TOPICS.map(describe))
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1024 }]
  const topics = [{ topic: topic.name, partitions }]
  const fetch = { maxWaitMs: 0, minBytes: 0, sessionEpoch: 0, topics, forgottenTopicsData: [] }
  const { sessionId } = (await client.send(created.leaderId, protocol.Fetch, 12, fetch))!
  const { apiKeys } = (await client.send(1, protocol.ApiVersions, 0, {}))!
  const versions = protocol.apis.map(({ key, name }) => {
    const range = apiKeys.find(({ apiKey }) => apiKey === key)
    return [`api.${name}`, range ? `${range.minVersion}-${range.maxVersion}` : 'none'] as const
  })
  return {
    partitions: created.partitions,
    replicas: created.replicaNodes.length,
    minIsr: created.minIsr,
    internalPartitions: internal.map((one) => one.partitions).join(),
    internalReplicas: internal.map((one) => one.replicaNodes.length).join(),
    internalMinIsr: internal.map((one) => one.minIsr).join(),
    fetchSessions: sessionId !== 0,
    apis: apiKeys.length,
    ...Object.fromEntries(versions),
  }
}
