// The experiment: kill a partition's leader while a producer is writing, then check the log.
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '../../lib/client.ts'
import { type Audit, audit } from './audit.ts'
import { produceUntil, readLog } from './clients.ts'
import type { Cluster } from './cluster.ts'

const TOPIC = 'my-replicated-topic'
const RECORDS_PER_PHASE = 5000
const TIMEOUT_MS = 120_000

export interface Step {
  event: string
  /** The partition's leader and in-sync replicas, unless an election is pending. */
  partition: { leader: number; isr: number[] } | undefined
  acknowledged: number
}

export async function runFailover(cluster: Cluster, onStep: (step: Step) => void): Promise<Audit> {
  const kafka = createClient(cluster.bootstrapServers, {
    clientId: 'three-brokers',
    // The clients must keep retrying until the cluster has elected a new leader.
    retry: { initialRetryTime: 50, maxRetryTime: 250, retries: 400 },
  })
  const admin = kafka.admin()
  const acknowledged: number[] = []

  function report(event: string, partition?: Step['partition']): void {
    onStep({ event, partition, acknowledged: acknowledged.length })
  }

  /** Polls the partition's metadata until `isReached` accepts it, and returns the leader. */
  async function waitFor(event: string, isReached: (isr: number[]) => boolean): Promise<number> {
    for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await sleep(50)) {
      // The request fails if it goes to the killed broker.
      const metadata = await admin.fetchTopicMetadata({ topics: [TOPIC] }).catch(() => undefined)
      const partition = metadata?.topics[0]?.partitions[0]
      if (!partition || !isReached(partition.isr)) continue
      report(event, { leader: partition.leader, isr: partition.isr.toSorted((a, b) => a - b) })
      return partition.leader
    }
    throw new Error(`Timed out after ${TIMEOUT_MS / 1000} s waiting for the step "${event}".`)
  }

  function waitForRecords(event: string): Promise<number> {
    const target = acknowledged.length + RECORDS_PER_PHASE
    return waitFor(event, () => acknowledged.length >= target)
  }

  async function killAndRestartLeader(): Promise<void> {
    const leader = await waitForRecords('Writing with acks=all')
    await cluster.stopBroker(leader)
    report(`Killed broker ${leader}, the leader`)
    await waitFor('A follower took over', (isr) => !isr.includes(leader))
    await waitForRecords('Writing to two replicas')
    await cluster.restartBroker(leader)
    await waitFor(`Broker ${leader} is back and caught up`, (isr) => isr.length === 3)
  }

  await admin.connect()
  try {
    // With acks=all, a record is acknowledged only when it is on at least two brokers.
    const configEntries = [
      { name: 'min.insync.replicas', value: '2' },
      // kafkajs could not read a record that another client has compressed with lz4, for example.
      { name: 'compression.type', value: 'uncompressed' },
    ]
    const topics = [{ topic: TOPIC, numPartitions: 1, replicationFactor: 3, configEntries }]
    await admin.createTopics({ topics, waitForLeaders: false })
    await waitFor('Created a topic with 3 replicas', (isr) => isr.length === 3)

    const done = new AbortController()
    await Promise.all([
      produceUntil(kafka, TOPIC, done.signal, (numbers) => acknowledged.push(...numbers)),
      killAndRestartLeader().finally(() => done.abort()),
    ])
    await waitFor('Stopped the producer', (isr) => isr.length === 3)

    const [offsets] = await admin.fetchTopicOffsets(TOPIC)
    return audit(acknowledged, await readLog(kafka, TOPIC, Number(offsets?.high)))
  } finally {
    await admin.disconnect()
  }
}
