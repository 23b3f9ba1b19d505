// The API v3 routes for the cluster and its brokers.
import type { ClusterMetadata } from '../../../client/client.ts'
import { json, type ServedResponse } from '../../../net/rest/exchange.ts'
import { byText, type Call, reject } from '../call.ts'
import { Cluster, type ClusterRoutes, listOf } from './resources.ts'
import { replicaOf } from './topics.ts'
import { fetchMetadata } from '../../../client/admin/retries.ts'

type Broker = ClusterMetadata['brokers'][number]

export const CLUSTER_ROUTES: ClusterRoutes = {
  'GET /': async ({ client, cluster }) => json(clusterOf(cluster, await fetchMetadata(client, []))),
  'GET /brokers': async (call) => {
    const brokers = (await brokersOf(call)).map((broker) => brokerOf(call.cluster, broker))
    return listOf(call, 'Broker', brokers)
  },
  'GET /brokers/{id}': async (call, id) =>
    json(brokerOf(call.cluster, await requireBroker(call, id))),
  'GET /brokers/{id}/partition-replicas': async (call, id) => {
    const { nodeId } = await requireBroker(call, id)
    const { topics } = await fetchMetadata(call.client, null)
    const replicas = topics.toSorted(byText(({ name }) => name!)).flatMap(({ name, partitions }) =>
      partitions
        .filter(({ replicaNodes }) => replicaNodes.includes(nodeId))
        .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
        .map((partition) => replicaOf(call.cluster, name!, partition, nodeId)),
    )
    return listOf(call, 'Replica', replicas)
  },
}

export async function listClusters(call: Call): Promise<ServedResponse> {
  const metadata = await fetchMetadata(call.client, [])
  const cluster = new Cluster(call.base, metadata.clusterId ?? '')
  return listOf(call, 'Cluster', [clusterOf(cluster, metadata)])
}

export async function brokersOf({ client }: Call): Promise<Broker[]> {
  return (await fetchMetadata(client, [])).brokers.toSorted((a, b) => a.nodeId - b.nodeId)
}

export async function requireBroker(call: Call, id: string): Promise<Broker> {
  const found = (await brokersOf(call)).find(({ nodeId }) => `${nodeId}` === id)
  return found ?? reject(404, `The broker ${id} does not exist.`)
}

function clusterOf(cluster: Cluster, { controllerId }: ClusterMetadata): object {
  return {
    ...cluster.resource('Cluster', [], ''),
    ...(controllerId >= 0 && { controller: cluster.related('brokers', controllerId) }),
    acls: cluster.related('acls'),
    brokers: cluster.related('brokers'),
    broker_configs: cluster.related('broker-configs'),
    consumer_groups: cluster.related('consumer-groups'),
    topics: cluster.related('topics'),
    partition_reassignments: cluster.related('topics', '-', 'partitions', '-', 'reassignment'),
  }
}

function brokerOf(cluster: Cluster, { nodeId, host, port, rack }: Broker): object {
  return {
    ...cluster.resource('Broker', ['brokers', nodeId], `/broker=${nodeId}`),
    broker_id: nodeId,
    host,
    port,
    rack,
    configs: cluster.related('brokers', nodeId, 'configs'),
    partition_replicas: cluster.related('brokers', nodeId, 'partition-replicas'),
  }
}
