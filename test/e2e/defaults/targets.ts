// Starts the brokers under comparison, each with the command that a user would run.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { stablePort } from '../../support/port.ts'
import { startProgram } from '../../support/program.ts'
import { sleep } from '../../support/until.ts'
import { startApache } from '../apache-kafka/apache.ts'
import { ClusterClient } from '../apache-kafka/cluster-client.ts'

export const MODES = ['start', 'fixture', 'cluster', 'kafka-profile'] as const
export type Mode = (typeof MODES)[number]

export interface Target {
  /** The client ports, in the order of the node IDs. */
  readonly ports: readonly number[]
  readonly client: ClusterClient
  restart(): Promise<void>
  /** Resolves with everything that the command printed. */
  stop(): Promise<string>
}

/** Set on every target. Without them, `old-timestamps` would take five minutes. */
const RETENTION = { 'log.retention.check.interval.ms': '3000', 'log.initial.task.delay.ms': '0' }
/** Like Apache Kafka, this profile needs smaller replica counts to run on one node. */
const KAFKA_PROFILE = [
  'samsa.profile=kafka',
  'offsets.topic.replication.factor=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
  'share.coordinator.state.topic.replication.factor=1',
  'share.coordinator.state.topic.min.isr=1',
].map((setting) => `--set=${setting}`)
const START_MS = 180_000
/** The command of `samsa run`. It prints the control URL, and exits normally on SIGUSR2. */
const IDLE_COMMAND =
  "process.on('SIGUSR2', () => process.exit()); setInterval(() => process.kill(parent, 0), 1000);" +
  "const parent = process.ppid; console.log('control', process.env.SAMSA_CONTROL_URL, process.pid)"

export async function startKafka(): Promise<Target> {
  // The launcher sets the initial delay to 0, so restore the default.
  const config = { ...RETENTION, 'group.initial.rebalance.delay.ms': '3000' }
  const kafka = await startApache({ config })
  const { ports, client } = connectTo([kafka.bootstrap.port])
  return {
    ports,
    client,
    restart: () => kafka.restart(),
    async stop() {
      client.close()
      await kafka.kill()
      const output = readFileSync(kafka.logFile, 'utf8')
      await kafka.stop()
      return output
    },
  }
}

export async function startSamsa(checkout: string, mode: Mode): Promise<Target> {
  const { ports, client } = connectTo(await adjacentPorts(mode === 'cluster' ? 3 : 1))
  const cwd = mkdtempSync(path.join(tmpdir(), 'defaults-'))
  const logFile = path.join(cwd, 'output.log')
  const settings = Object.entries(RETENTION).map(([key, value]) => `--set=${key}=${value}`)
  const options = [`--port=${ports[0]}`, ...settings]
  const words = {
    start: ['start', ...options],
    // Without --shared, `samsa run` would look for a test worker behind every connection.
    fixture: ['run', '--shared', ...options, '--', process.execPath, '-e', IDLE_COMMAND],
    cluster: ['cluster', 'start', ...options],
    'kafka-profile': ['start', ...options, '--data-dir=data', ...KAFKA_PROFILE],
  }[mode]
  const launch = async () => {
    const args = [path.resolve(checkout, 'bin/samsa'), ...words]
    const program = startProgram(process.execPath, args, { logFile, cwd })
    const [, url, pid] = await program.ready(/ ready after |^control (\S+) (\d+)\n/m, START_MS)
    return { program, url, pid }
  }
  let running = await launch()
  return {
    ports,
    client,
    async restart() {
      if (mode === 'fixture') return restartFixture(running.url!)
      await running.program.stop(START_MS)
      running = await launch()
    },
    async stop() {
      client.close()
      if (mode === 'fixture') {
        // `samsa run` prints its warnings after its command has exited.
        process.kill(Number(running.pid), 'SIGUSR2')
        await Promise.race([running.program.ended, sleep(30_000)])
      }
      await running.program.stop(START_MS)
      // The log file is written asynchronously.
      await sleep(300)
      const output = readFileSync(logFile, 'utf8')
      rmSync(cwd, { recursive: true, force: true })
      return output
    },
  }
}

export function addressesOf(ports: readonly number[]): string {
  return ports.map((port) => `127.0.0.1:${port}`).join()
}

async function restartFixture(controlUrl: string): Promise<void> {
  for (const action of ['stop', 'restart']) {
    const response = await fetch(`${controlUrl}/brokers/1/${action}`, { method: 'POST' })
    assert(response.ok, await response.text())
  }
}

function connectTo(ports: readonly number[]) {
  const endpointOf = (node: number) => ({ host: '127.0.0.1', port: ports[node - 1]! })
  return { ports, client: new ClusterClient(endpointOf, () => ports.map((_, i) => i + 1)) }
}

async function adjacentPorts(count: number): Promise<number[]> {
  for (;;) {
    const ports = await Promise.all(Array.from({ length: count }, stablePort))
    if (ports.every((port, i) => port === ports[0]! + i)) return ports
  }
}
