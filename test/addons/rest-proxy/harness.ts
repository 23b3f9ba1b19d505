// Runs a REST proxy, a broker and a schema registry on virtual time, and calls the proxy over HTTP.
import { seededRandom } from '../../../base/random.ts'
import { Client } from '../../../src/client/index.ts'
import { examine } from '../../../src/addons/registry/bundled-formats.ts'
import { memoryStore, openRegistryPort, Registry } from '../../../src/addons/registry/index.ts'
import { openProxyPort, RestProxy } from '../../../src/addons/rest-proxy/index.ts'
import { loadFormats } from '../../../src/addons/rest-proxy/schemas.ts'
import { callRest } from '../../../src/net/rest/call.ts'
import { silentLogger } from '../../../base/logger.ts'
import { passed, played } from '../../net/rest/played.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { recordsOf } from '../../support/broker-client.ts'

export const PROXY = { host: 'localhost', port: 8082 }
const NOWHERE = { host: 'localhost', port: 1 }
export const typeOf = (format: string) => `application/vnd.kafka.${format}.v2+json`
export const base64 = (text: string) => Buffer.from(text).toString('base64')

/**
 * Starts a proxy that accepts any username without checking a password.
 *
 * `ask('GET /topics')` resolves with the response body, or with the error code on failure. `whole`
 * also returns the status, content type and raw text. A leading `~` in a path stands for
 * `/v3/clusters/<id>`. Pass `running` to use an existing broker that already has a registry on port
 * 8081.
 */
export async function proxied({
  set = [] as string[],
  hasRegistry = true,
  isolationLevel = undefined as 'read_uncommitted' | undefined,
  consumerDefaults = undefined as { reset: 'earliest'; autoCommit: boolean } | undefined,
  running = undefined as BrokerHarness | undefined,
} = {}) {
  await loadFormats()
  const bench =
    running ?? (await BrokerHarness.start({ set: ['group.initial.rebalance.delay.ms=0', ...set] }))
  const { clock, network } = bench
  const faults = []
  const log = { ...silentLogger, error: (_, facts) => faults.push(facts.error) }
  const seams = { network, clock, log }
  const examiner = { examine, close: () => undefined }
  const newRegistry = () => new Registry(memoryStore(clock, 'cluster'), examiner, '1.2.3')
  let registry = newRegistry()
  let registryError: Error | undefined
  const registryRequests: string[] = []
  if (running === undefined) {
    const address = { host: '127.0.0.1', port: 8081 }
    ;(await openRegistryPort({ ...seams, address })).serve((request) => {
      registryRequests.push(request.target)
      if (registryError !== undefined) throw registryError
      return registry.serve(request)
    })
  }
  const kafka = { network, bootstrap: [{ host: 'localhost', port: 9092 }] }
  const access = () => ({
    kafka,
    registry: hasRegistry ? { url: 'http://localhost:8081', network } : undefined,
  })
  const revokedPasswords = new Set<string>()
  const identify = ({ username: name = '', password = '' }) => {
    const connect: typeof network.connect = (address, ...rest) =>
      network.connect(revokedPasswords.has(password) ? NOWHERE : address, ...rest)
    const own = { ...kafka, network: { ...network, connect } }
    return { name, key: `${name}:${password}`, access: () => ({ ...access(), kafka: own }) }
  }
  const proxy = new RestProxy({
    clock,
    log,
    random: seededRandom(1),
    instanceTimeoutMs: 20_000,
    isolationLevel,
    consumerDefaults,
  })
  const port = await openProxyPort({ ...seams, address: PROXY, guard: { identify } })
  port.serve((request) => proxy.serve(request, 'http'))
  const cluster = `/v3/clusters/${bench.broker().clusterId}`
  const play = <Value>(work: Promise<Value>) => played(clock, work)
  const begin = async (route: string, given?, headers = {}, timeoutMs = 100_000) => {
    const [method, path] = route.split(' ')
    const body = typeof given === 'object' ? JSON.stringify(given) : given
    const target = path.replace('http://localhost:8082', '').replace(/^~/, cluster)
    const response = await callRest(seams, { to: PROXY, method, target, body, headers, timeoutMs })
    if (faults.length > 0) throw new Error(faults[0])
    const lines = response.body.split('\r\n').filter((line) => line !== '')
    const all = lines.map((line) => JSON.parse(line))
    return { ...response, text: response.body, body: all[0], all }
  }
  const whole = (...requested: Parameters<typeof begin>) => play(begin(...requested))
  const sendRequest = async (...requested: Parameters<typeof begin>) => {
    const { status, body } = await whole(...requested)
    return status >= 400 ? body.error_code : (body ?? status)
  }
  const client = new Client({ ...kafka, clock })
  return {
    bench,
    client,
    proxy,
    port,
    cluster,
    play,
    begin,
    whole,
    sendRequest,
    registryRequests,
    /** New connections to Kafka fail for the callers that have one of these passwords. */
    revokedPasswords,
    /** Replaces the registry with one that has no schemas. */
    emptyRegistry: () => void (registry = newRegistry()),
    /** Makes the registry respond with this error, or work again. */
    failRegistry: (error?: Error) => void (registryError = error),
    pass: (ms: number) => passed(clock, ms),
    stored: (topic: string) => play(recordsOf(client, topic)),
    /** Produces JSON values to a partition. */
    send: (topic: string, partition: number, ...values) =>
      sendRequest(
        `POST /topics/${topic}/partitions/${partition}`,
        { records: values.map((value) => ({ value })) },
        { 'content-type': typeOf('json') },
      ),
    /**
     * Creates a consumer instance in group `g`, subscribes it to the topics and returns its URL.
     */
    async instance(settings = {}, ...topics: string[]): Promise<string> {
      const usual = { format: 'json', 'auto.offset.reset': 'earliest' }
      const { base_uri: url } = await sendRequest('POST /consumers/g', { ...usual, ...settings })
      if (topics.length > 0) await sendRequest(`POST ${url}/subscription`, { topics })
      return url
    },
  }
}
