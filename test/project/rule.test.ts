// Tests which parts of samsa.yaml each kind of broker takes. The Python and Java tests take
// the same projects through their fixtures, and compare them with examples/fixtures.json too.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { describe, expect, onTestFinished } from 'vitest'
import { CONFIG_SOURCE, RESOURCE_BROKER } from '../../protocol/codes.ts'
import { describeAcls } from '../../src/client/admin/acls.ts'
import { describeConfigs, describeTopicConfigs } from '../../src/client/admin/configs.ts'
import { committedOffsets } from '../../src/client/admin/group-offsets.ts'
import { LATEST, listOffsets } from '../../src/client/index.ts'
import { startKafka } from '../../src/testing/index.ts'
import { repository } from '../cli/project/harness.ts'
import { Docker, withClient } from '../docker-api/docker-client.ts'
import { sampledTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'
import { samsaProgram } from '../support/samsa-process.ts'

const EXAMPLES = path.resolve('test/project/examples')
const FIXTURES = JSON.parse(readFileSync(path.join(EXAMPLES, 'fixtures.json'), 'utf8'))
const PRINT_AND_WAIT = 'console.log(JSON.stringify(process.env)); process.stdin.resume()'

/** A broker without a project. */
const NOTHING = {
  topics: {},
  subjects: null,
  newTopicPartitions: 1,
  like: null,
  records: 0,
  groups: 0,
  acls: 0,
  hasShortcuts: true,
  services: [],
}
const STRUCTURE = {
  shop: { ...NOTHING, ...FIXTURES.shop, like: '3.8' },
  secured: { ...NOTHING, ...FIXTURES.secured },
  settings: { ...NOTHING, ...FIXTURES.settings },
}
const SAMPLE_DATA = { shop: { records: 2, groups: 1 } }
/** The services, security, replication and shortcuts. */
const OPERATION = {
  secured: {
    topics: {
      events: { partitions: 1, config: { 'min.insync.replicas': '1', 'retention.ms': '60000' } },
    },
    subjects: [],
    acls: 1,
    hasShortcuts: false,
    services: ['MQTT', 'REST'],
  },
}

async function observe({ servers, registry, mqtt, rest }: Record<string, string | undefined>) {
  const subjects = registry ? await (await fetch(`${registry}/subjects`)).json() : null
  const services = [mqtt && 'MQTT', rest && (await fetch(`${rest}/topics`)).ok && 'REST']
  return withClient(Number(servers!.split(':').at(-1)), async (client) => {
    const { brokers, topics: all } = await client.metadata(null)
    const [{ configs }] = await describeConfigs(client, RESOURCE_BROKER, [`${brokers[0].nodeId}`])
    const setting = (name: string) => configs.find((one) => one.name === name)?.value ?? null
    const topics = {}
    let records = 0
    for (const { name, partitions } of all.filter((one) => !/^(_|mqtt-)/.test(one.name!))) {
      const [described] = await describeTopicConfigs(client, [name!])
      const own = described.configs.filter(
        (one) => one.configSource === CONFIG_SOURCE.topic && !one.name.startsWith('samsa.'),
      )
      const config = Object.fromEntries(own.map((one) => [one.name, one.value]))
      topics[name!] = { partitions: partitions.length, config }
      const ends = await listOffsets(client, name!, [...partitions.keys()], LATEST)
      for (const end of ends.values()) records += end
    }
    const createsTopics = setting('auto.create.topics.enable') === 'true'
    return {
      topics,
      subjects,
      newTopicPartitions: createsTopics ? Number(setting('num.partitions')) : null,
      like: setting('samsa.like'),
      records,
      groups: (await committedOffsets(client, 'billing')).size,
      acls: setting('authorizer.class.name') ? (await describeAcls(client)).acls.length : 0,
      hasShortcuts: setting('samsa.shortcuts') !== 'false',
      services: services.filter(Boolean),
    }
  })
}

/** Resolves with the first line that a command prints. The command ends with the test. */
async function firstLineOf(folder: string, ...words: string[]) {
  const child = spawn(process.execPath, [await samsaProgram(), ...words], { cwd: folder, env: {} })
  const exited = once(child, 'exit')
  onTestFinished(async () => {
    child.stdin.end()
    await exited
  })
  let errors = ''
  child.stderr.on('data', (text) => (errors += text))
  for await (const line of createInterface(child.stdout)) return JSON.parse(line)
  throw new Error(errors)
}

const variablesOfRun = (folder: string, ...flags: string[]) =>
  firstLineOf(folder, 'run', '--shared', ...flags, '--', process.execPath, '-e', PRINT_AND_WAIT)

const addressesIn = (variables) => ({
  servers: variables.KAFKA_BOOTSTRAP_SERVERS,
  registry: variables.SCHEMA_REGISTRY_URL,
  mqtt: variables.MQTT_URL,
  rest: variables.REST_PROXY_URL,
})

async function start(folder: string) {
  const { root, ok } = await repository()
  cpSync(folder, root, { recursive: true })
  await ok('start --detach --memory')
  return addressesIn(JSON.parse(await ok('env --json')))
}

const run =
  (...flags: string[]) =>
  async (folder: string) =>
    addressesIn(await variablesOfRun(folder, ...flags))

const embed =
  (...flags: string[]) =>
  async (folder: string) => {
    const line = await firstLineOf(folder, 'embed', ...flags)
    return { servers: line.bootstrapServers, registry: line.schemaRegistryUrl, mqtt: line.mqttUrl }
  }

const fixture =
  (optionsOf: (folder: string) => object = () => ({})) =>
  async (folder: string) => {
    const kafka = await startKafka({ project: folder, ...optionsOf(folder) })
    onTestFinished(() => kafka.stop())
    await kafka.reset()
    return {
      servers: kafka.bootstrapServers,
      registry: kafka.hasSchemaRegistry ? kafka.schemaRegistryUrl : undefined,
      mqtt: kafka.hasMqtt ? kafka.mqttUrl : undefined,
    }
  }

async function container(folder: string) {
  const docker = new Docker(await variablesOfRun(folder, '--testcontainers'))
  return { servers: `localhost:${(await docker.kafka()).port}` }
}

/** The request with which `@EmbeddedKafka` gets a cluster under `samsa run`. */
async function embeddedKafka(folder: string) {
  const { SAMSA_CONTROL_URL: controlUrl } = await variablesOfRun(folder)
  const body = JSON.stringify({ name: 'spring', project: false, ports: [0] })
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`${controlUrl}/clusters`, { method: 'POST', headers, body })
  const { bootstrapServers, schemaRegistryUrl, mqttUrl } = JSON.parse(await response.text())
  return { servers: bootstrapServers, registry: schemaRegistryUrl, mqtt: mqttUrl }
}

const withSeed = (folder: string) => ({ seed: path.join(folder, 'seed') })
const OF_IMAGE = { shop: { like: '3.9' }, secured: { like: '3.9' } }
const ALL = Object.keys(STRUCTURE)

describe.each(
  sampleAt(
    [0, 1, 6, 9],
    [
      ['samsa start', start, [STRUCTURE, SAMPLE_DATA, OPERATION], ALL],
      ['samsa run', run(), [STRUCTURE, OPERATION], ALL],
      ['samsa run --seed', run('--seed', 'seed'), [STRUCTURE, SAMPLE_DATA], ['shop']],
      ['samsa run --no-project', run('--no-project'), [], ['shop']],
      ['samsa embed', embed(), [STRUCTURE], ALL],
      ['samsa embed --no-project', embed('--no-project'), [], ['shop']],
      ['the fixture', fixture(), [STRUCTURE], ALL],
      ['the fixture with a seed', fixture(withSeed), [STRUCTURE, SAMPLE_DATA], ['shop']],
      ['the fixture with project: false', fixture(() => ({ project: false })), [], ['shop']],
      ['a container', container, [OF_IMAGE], ['shop', 'secured']],
      ['@EmbeddedKafka', embeddedKafka, [], ['shop', 'secured']],
    ],
  ),
)('%s', (_, open, parts, names) => {
  sampledTest(3).each(names)('follows the rule in the project %s', async (name) => {
    const expected = Object.assign({}, NOTHING, ...parts.map((part) => part[name]))
    expect(await observe(await open(path.join(EXAMPLES, name)))).toEqual(expected)
  })
})
