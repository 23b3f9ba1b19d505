// Starts the servers and the services, and adds the example's users and cars. The services get the
// addresses of each other from environment variables.
import { findInfluxDb, INSTALL_INFLUXDB, startInfluxDb } from '../../lib/influxdb.ts'
import { limitTopics } from '../../lib/topic-limits.ts'
import type { Workspace } from '../../lib/workspace.ts'
import { createAcls, SERVICES } from './acls.ts'
import { readClient, writeClient } from './clients.ts'
import { kafkaOf } from './kafka.ts'
import { isValidPassword } from './login/password.ts'
import type { Notice } from './page.ts'
import { startBroker } from './servers/broker.ts'
import {
  bridgeCommand,
  findMosquitto,
  INSTALL_MOSQUITTO,
  planMqtt,
  startMosquitto,
} from './servers/mqtt.ts'
import { findOpenSearch, startOpenSearch } from './servers/opensearch.ts'
import { setting } from './settings.ts'
import { addPeopleAndCars, setPasswords } from './simulation/people.ts'

/** The services that read or write Avro, and therefore start after the schema registry. */
const AVRO_SERVICES = ['intake', 'rules', 'history', 'health', 'devices']
/** Retention deletes the oldest records of these topics. No state is restored from them. */
const EVENT_TOPICS = [
  'obd',
  'obd-checkups',
  'refused',
  'unreadable',
  'readings',
  'checkups',
  'alerts',
  'advice',
  'notifications',
  'logs',
]

export async function startSystem(workspace: Workspace) {
  const password = takePassword(workspace)
  const mosquitto = findMosquitto()
  const { influxd, problem: noInfluxDb } = findInfluxDb()
  const notices = findNotices(
    workspace,
    mosquitto ? undefined : 'Mosquitto is not installed',
    noInfluxDb,
  )
  const openSearch = await findOpenSearch(workspace)
  if ('problem' in openSearch) {
    notices.push({ server: 'OpenSearch', text: `Log search is off, because ${openSearch.problem}` })
  }
  for (const { text } of notices) console.error(`${text}\n`)

  await chooseAddresses(workspace)
  const mqtt = await planMqtt(workspace, mosquitto !== undefined)
  const fileOf = (client: string) => workspace.path('clients', `${client}.properties`)
  for (const id of ['admin', ...Object.keys(SERVICES)]) {
    writeClient(fileOf(id), id, workspace.secret(`client-${id}`))
  }

  /** Starts a program of src/services with its own credentials. */
  const startService = (name: string, variables: Record<string, string> = {}) =>
    workspace.startService(name, {
      env: { ...process.env, CLIENT_PROPERTIES: fileOf(name), ...variables },
    })
  const startServices = (names: string[]) => Promise.all(names.map((name) => startService(name)))
  const startCommand = (name: string, args: string[], ready: RegExp) => {
    const connection = ['--bootstrap-server', setting('KAFKA'), '--command-config', fileOf(name)]
    return workspace.startSamsa(name, [...args, ...connection], ready)
  }

  console.error('Starting the login server, the broker and the databases.')
  // OpenSearch takes the longest, so the services do not wait for it.
  const searchServer = 'problem' in openSearch ? undefined : startOpenSearch(workspace, openSearch)
  await Promise.all([
    startService('login', { CLIENTS_DIRECTORY: workspace.path('clients') }),
    startBroker(workspace, mqtt),
    mosquitto && startMosquitto(workspace, mosquitto, mqtt.port),
    influxd && startInfluxDb(workspace, influxd, 'vehicles'),
    workspace.startService('page', { env: { ...process.env, NOTICES: JSON.stringify(notices) } }),
  ])
  const admin = kafkaOf(readClient(fileOf('admin')))
  await createAcls(admin, Object.keys(mqtt.passwords))
  await setPasswords(admin, password)

  console.error('Starting the services.')
  const registry = startCommand('registry', registryCommand(), /Server started/)
  await Promise.all([
    registry.then(() => startServices(influxd ? [...AVRO_SERVICES, 'sink'] : AVRO_SERVICES)),
    mosquitto && startCommand('bridge', bridgeCommand(mqtt.port), /Connected/),
    startServices(['users', 'places', 'notify']),
    startService('shipper', { LOG_DIRECTORY: workspace.path('logs') }),
  ])
  await addPeopleAndCars(password, workspace.path('registered-cars.json'))
  await limitTopics(admin, EVENT_TOPICS)

  if (searchServer) {
    console.error('Waiting for OpenSearch.')
    await searchServer
    await startServices(['indexer', 'search'])
  }
  return {
    pageUrl: setting('PAGE_URL'),
    bootstrapServers: setting('KAFKA'),
    registryUrl: setting('REGISTRY_URL'),
    canSearch: searchServer !== undefined,
    password,
    mqtt,
  }
}

/** Returns the password of the example's users, and hides the variable from all other programs. */
function takePassword(workspace: Workspace): string {
  const password = process.env['PASSWORD'] || workspace.secret('password', 5)
  delete process.env['PASSWORD']
  if (!isValidPassword(password)) {
    throw new Error('Invalid value for PASSWORD: expected 8 to 100 characters.')
  }
  return password
}

/** Returns what the terminal and the page say about missing servers. With --verify, it throws. */
function findNotices(workspace: Workspace, noMosquitto?: string, noInfluxDb?: string): Notice[] {
  const missing = [
    {
      server: 'Mosquitto',
      problem: noMosquitto,
      effect: "Using Samsa's MQTT port",
      advice: INSTALL_MOSQUITTO,
    },
    {
      server: 'InfluxDB',
      problem: noInfluxDb,
      effect: 'Storing the readings and alerts as time series is off',
      advice: INSTALL_INFLUXDB,
    },
  ].filter(({ problem }) => problem !== undefined)
  if (workspace.isVerifying && missing.length > 0) {
    const problems = missing.map(
      ({ server, problem, advice }) => `--verify needs ${server}, but ${problem}.\n${advice}`,
    )
    throw new Error(problems.join('\n\n'))
  }
  return missing.map(({ server, problem, effect, advice }) => ({
    server,
    text: `${effect}, because ${problem}.\n${advice}`,
  }))
}

async function chooseAddresses(workspace: Workspace): Promise<void> {
  const url = async (variable: string, usual: number, host = 'localhost') =>
    `http://${host}:${await workspace.port(variable, usual)}`
  Object.assign(process.env, {
    KAFKA: `localhost:${await workspace.port('KAFKA_PORT', 9092)}`,
    PAGE_URL: await url('PAGE_PORT', 8080),
    REGISTRY_URL: await url('REGISTRY_PORT', 8081, '127.0.0.1'),
    LOGIN_URL: await url('LOGIN_PORT', 8180),
    USERS_URL: await url('USERS_PORT', 8181),
    DEVICES_URL: await url('DEVICES_PORT', 8182),
    PLACES_URL: await url('PLACES_PORT', 8183),
    SEARCH_URL: await url('SEARCH_PORT', 8184),
    OPENSEARCH_URL: await url('OPENSEARCH_PORT', 9200, '127.0.0.1'),
  })
}

function registryCommand(): string[] {
  const settings = [
    `listeners=${setting('REGISTRY_URL')}`,
    'authentication.method=NONE',
    // The ACLs allow each service only the names that start with its own.
    'kafkastore.topic=registry-schemas',
    'schema.registry.group.id=registry',
  ]
  return ['schema-registry', ...settings.flatMap((each) => ['--set', each])]
}
