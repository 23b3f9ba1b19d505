// Three combined nodes of one kind as one cluster: every topic has three replicas, two of which a write
// with acks=all needs. Apache Kafka runs with the options of its own start script.
import type { Cluster, Endpoint } from '../../test/e2e/apache-kafka/cluster.ts'
import { ThreeNodes } from '../../test/support/three-nodes.ts'
import type { PeerName, Place } from '../workload.ts'
import { apachePlace } from './apache.ts'
import { samsaPlace } from './samsa.ts'

interface ReplicatedCluster {
  readonly bootstrap: Endpoint
  readonly pids: readonly number[]
  /** Node 1, which identifies the cluster in failure messages. */
  readonly first: Cluster
  stop(): Promise<void>
}

export async function startThree(peer: PeerName): Promise<ReplicatedCluster> {
  const cluster = await ThreeNodes.allocate<Cluster>()
  const places: Place[] = []
  for (const [i, { id, port }] of cluster.addresses.entries()) {
    const listener = `PLAINTEXT://${cluster.brokers[i]}`
    const config = {
      'node.id': String(id),
      listeners: `${listener},CONTROLLER://${cluster.controllers[i]}`,
      'advertised.listeners': listener,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': cluster.voters,
      'default.replication.factor': '3',
      'offsets.topic.replication.factor': '3',
      'min.insync.replicas': '2',
    }
    places.push(await (peer === 'apache' ? apachePlace(config) : samsaPlace(peer, config, port)))
  }
  const stop = async (): Promise<void> => {
    await cluster.killAll()
    for (const place of places) place.remove()
  }
  try {
    await cluster.startAll(({ id }) => places[id - 1]!.start())
  } catch (error) {
    await stop()
    throw error
  }
  return {
    bootstrap: { host: '127.0.0.1', port: cluster.addresses[0]!.port },
    pids: cluster.nodes.map(({ pid }) => pid),
    first: cluster.node(1),
    stop,
  }
}
