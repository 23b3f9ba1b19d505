// Starts the broker, InfluxDB and the services. The services get the addresses of the servers from
// environment variables.
import { fileURLToPath } from 'node:url'
import { findInfluxDb, INSTALL_INFLUXDB, startInfluxDb } from '../../lib/influxdb.ts'
import type { Program } from '../../lib/programs.ts'
import type { Workspace } from '../../lib/workspace.ts'
import { HISTORY_IS_OFF } from './history.ts'

const SEED = fileURLToPath(new URL('../seed', import.meta.url))
/** Each is a program in src/services, like `exchanges`, which starts with the servers. */
const SERVICES = ['wallets', 'collector', 'best', 'prediction', 'alarms', 'gateway', 'page']
const INFLUXDB_SERVICES = ['sink', 'backup']

/** Starts everything that the services connect to. `brokerOptions` follow `samsa start`. */
export async function startServers(workspace: Workspace, brokerOptions: string[] = []) {
  const influxd = findInfluxDb()
  if (influxd === undefined) {
    if (workspace.isVerifying) {
      throw new Error(`--verify needs InfluxDB, which is not installed.\n${INSTALL_INFLUXDB}`)
    }
    console.error(`${HISTORY_IS_OFF}\n`)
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

  const programs = new Map<string, Program>([['broker', broker]])
  const services = influxd ? [...SERVICES, ...INFLUXDB_SERVICES] : SERVICES
  const startService = async (name: string) =>
    programs.set(name, await workspace.startService(name, { isEssential: name === 'collector' }))
  const startServices = (names = services) => Promise.all(names.map(startService))
  return { ...addresses, programs, services, startBroker, startServices }
}
