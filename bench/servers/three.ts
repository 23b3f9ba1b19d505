// Three combined nodes of one kind as one cluster: every topic has three replicas, two of which a write
// with acks=all needs. Apache Kafka runs with the options of its own start script.
import { stablePort } from '../../test/apache/port.ts'
import type { Cluster, Endpoint } from '../../test/apache/cluster.ts'
import type { PeerName, Place } from '../workload.ts'
import { apachePlace } from './apache.ts'
import { samsaPlace } from './samsa.ts'

export interface ThreeNodes {
  readonly bootstrap: Endpoint
  readonly pids: readonly number[]
  /** Of node 1, to name the cluster in a failure. */
  readonly first: Cluster
  stop(): Promise<void>
}

const IDS = [1, 2, 3]

export async function startThree(peer: PeerName): Promise<ThreeNodes> {
  const ports = await Promise.all(IDS.map(() => stablePort()))
  const controllers = await Promise.all(IDS.map(() => stablePort()))
  const voters = IDS.map((id, i) => `${id}@127.0.0.1:${controllers[i]}`).join(',')
  const places: Place[] = []
  for (const [i, id] of IDS.entries()) {
    const own = `PLAINTEXT://127.0.0.1:${ports[i]}`
    const config = {
      'node.id': String(id),
      listeners: `${own},CONTROLLER://127.0.0.1:${controllers[i]}`,
      'advertised.listeners': own,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': voters,
      'default.replication.factor': '3',
      'offsets.topic.replication.factor': '3',
      'min.insync.replicas': '2',
    }
    const place = peer === 'apache' ? apachePlace(config) : samsaPlace(peer, config, ports[i])
    places.push(await place)
  }
  const started = await Promise.allSettled(places.map((place) => place.start()))
  const clusters = started.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
  const stop = async (): Promise<void> => {
    // Nobody is there to take leaders over at the end.
    await Promise.all(clusters.map((cluster) => cluster.kill()))
    for (const place of places) place.remove()
  }
  const failed = started.find((one) => one.status === 'rejected')
  if (failed !== undefined) {
    await stop()
    throw failed.reason
  }
  return {
    bootstrap: { host: '127.0.0.1', port: ports[0]! },
    pids: clusters.map(({ pid }) => pid),
    first: clusters[0]!,
    stop,
  }
}
