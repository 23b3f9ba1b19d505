// A cluster of three broker processes, each with its own ports and data directory.
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onExit, type SamsaProcess, startSamsa } from '../../lib/launcher.ts'
import { choosePort } from '../../lib/ports.ts'

/** The test fixture has the same members, so a test can pass it instead. */
export interface Cluster {
  bootstrapServers: string
  stopBroker(id: number): Promise<void>
  restartBroker(id: number): Promise<void>
}

export async function startCluster(): Promise<Cluster> {
  const directory = mkdtempSync(path.join(tmpdir(), 'three-brokers-'))
  onExit(() => rm(directory, { recursive: true, maxRetries: 10 }))

  const nodes: { id: number; broker: string; controller: string }[] = []
  for (let i = 0; i < 3; i++) {
    const broker = `localhost:${await choosePort(`KAFKA_PORT_${i}`, 9092 + i)}`
    const controller = `localhost:${await choosePort(`CONTROLLER_PORT_${i}`, 9192 + i)}`
    nodes.push({ id: i + 1, broker, controller })
  }
  // Every node is also a controller. Any two of them are a majority that can elect a new leader.
  const voters = nodes.map(({ id, controller }) => `${id}@${controller}`)
  const processes = new Map<number, SamsaProcess>()

  async function start(id: number): Promise<void> {
    const { broker, controller } = nodes[id - 1]!
    const args = [
      'start',
      '--no-console',
      `--data-dir=${path.join(directory, `broker-${id}`)}`,
      `--set=node.id=${id}`,
      `--set=listeners=PLAINTEXT://${broker},CONTROLLER://${controller}`,
      '--set=controller.listener.names=CONTROLLER',
      '--set=group.initial.rebalance.delay.ms=0',
      `--set=controller.quorum.voters=${voters.join(',')}`,
    ]
    // Warnings about the killed broker are expected, so show only errors.
    processes.set(id, await startSamsa(args, { ready: /is ready after/, show: /^\S+ ERROR / }))
  }

  await Promise.all(nodes.map(({ id }) => start(id)))
  return {
    bootstrapServers: nodes.map(({ broker }) => broker).join(','),
    stopBroker: (id) => processes.get(id)!.kill(),
    restartBroker: start,
  }
}
