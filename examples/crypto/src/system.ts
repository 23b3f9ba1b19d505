// Starts the broker, InfluxDB and the services. The services get the addresses of the servers from
// environment variables.
import { fileURLToPath } from 'node:url'
import { DEAD_LETTER_CONFIG } from '../../lib/dead-letters.ts'
import { findInfluxDb, INSTALL_INFLUXDB, startInfluxDb } from '../../lib/influxdb.ts'
import type { Program } from '../../lib/programs.ts'
import { createServiceClient } from '../../lib/service.ts'
import { configureTopics } from '../../lib/topic-configs.ts'
import { limitTopics } from '../../lib/topic-limits.ts'
import type { Workspace } from '../../lib/workspace.ts'
import { EVENT_TOPICS, TOPICS } from './topics.ts'

const SEED = fileURLToPath(new URL('../seed', import.meta.url))
/** Each is a program in src/services, like `exchanges`, which starts with the servers. */
const SERVICES = ['wallets', 'collector-1', 'best', 'prediction', 'alarms', 'gateway', 'page']
const INFLUXDB_SERVICES = ['sink', 'backup']

/** Starts everything that the services connect to. `brokerOptions` follow `samsa start`. */
export async function startServers(workspace: Workspace, brokerOptions: string[] = []) {
  const { influxd, problem } = findInfluxDb()
  if (influxd === undefined) {
    if (workspace.isVerifying) {
      throw new Error(`--verify needs InfluxDB, but ${problem}.\n${INSTALL_INFLUXDB}`)
    }
    const notice = `Long-term price history and backups are off, because ${problem}.\n${INSTALL_INFLUXDB}`
    process.env['NOTICE'] = notice
    console.error(`${notice}\n`)
  }

  const kafkaPort = await workspace.port('KAFKA_PORT', 9092)
  const consolePort = await workspace.port('CONSOLE_PORT', 8092)
  // A busy port is replaced by a higher one, so the higher defaults are taken first.
  const addresses = {
    bootstrapServers: `localhost:${kafkaPort}`,
    mapUrl: `http://localhost:${consolePort}/flow`,
    exchangesUrl: `http://localhost:${await workspace.port('EXCHANGES_PORT', 8082)}`,
    gatewayUrl: `http://localhost:${await workspace.port('GATEWAY_PORT', 8081)}`,
    pageUrl: `http://localhost:${await workspace.port('PAGE_PORT', 8080)}`,
  }
  Object.assign(process.env, {
    KAFKA: addresses.bootstrapServers,
    MAP_URL: addresses.mapUrl,
    EXCHANGES: addresses.exchangesUrl,
    ...(influxd && { INFLUXD: influxd, BACKUPS: workspace.path('backups') }),
  })

  const startBroker = () =>
    workspace.startBroker([
      `--port=${kafkaPort}`,
      `--console-port=${consolePort}`,
      `--seed=${SEED}`,
      ...brokerOptions,
    ])
  const [broker] = await Promise.all([
    startBroker(),
    workspace.startService('exchanges'),
    influxd && startInfluxDb(workspace, influxd, 'crypto'),
  ])

  const kafka = createServiceClient('launcher')
  await configureTopics(kafka, { [TOPICS.unreadable]: DEAD_LETTER_CONFIG })

  const programs = new Map<string, Program>([['broker', broker]])
  const services = influxd ? [...SERVICES, ...INFLUXDB_SERVICES] : SERVICES
  async function startService(name: string): Promise<void> {
    const env = { ...process.env, COLLECTOR: name }
    programs.set(name, await workspace.startService(name, { env }))
    // The standby joins second, so that a start has no needless failover.
    if (name === 'collector-1' && !programs.has('collector-2')) await startService('collector-2')
  }
  async function startServices(names = services): Promise<void> {
    await Promise.all(names.map(startService))
    await limitTopics(kafka, EVENT_TOPICS)
  }
  return { ...addresses, programs, services, startBroker, startServices }
}
