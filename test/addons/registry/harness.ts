// Runs schema registries on virtual time and calls them over HTTP. `inMemory` starts one without a
// broker, and `onKafka` can start several that share a topic.
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { Client, consume, produce } from '../../../src/client/index.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import type { Network, Socket } from '../../../src/net/network.ts'
import { examine } from '../../../src/addons/registry/bundled-formats.ts'
import {
  KafkaStore,
  memoryStore,
  openRegistryPort,
  Registry,
} from '../../../src/addons/registry/index.ts'
import { callRest } from '../../../src/net/rest/call.ts'
import { createLogger, silentLogger } from '../../../base/logger.ts'
import { played } from '../../net/rest/played.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'

/**
 * Returns an Avro record schema with these fields. A plain name stands for a string field without a
 * default.
 */
export function avro(...fields): { schema: string } {
  const all = fields.map((each) =>
    typeof each === 'string' ? { name: each, type: 'string' } : each,
  )
  return { schema: JSON.stringify({ type: 'record', name: 'Order', fields: all }) }
}

export function withDefault(name: string) {
  return { name, type: 'string', default: '' }
}

/**
 * Returns HTTP helpers for a registry. `ask('GET /subjects')` resolves with the response body, or
 * with the error code on failure. `whole` resolves with the status and the body.
 */
export function requesterOf(
  seams: { clock: VirtualClock; network: Network },
  port: number,
  headers = {},
) {
  const send = async (line: string, sent?: unknown) => {
    const [method, target] = line.split(' ')
    const body = sent === undefined || sent === null ? undefined : JSON.stringify(sent)
    const call = {
      to: { host: 'localhost', port },
      method,
      target,
      headers,
      body,
      timeoutMs: 60_000,
    }
    const response = await callRest(seams, call)
    return {
      status: response.status,
      body: response.body === '' ? undefined : JSON.parse(response.body),
    }
  }
  const whole = (line: string, sent?: unknown) => played(seams.clock, send(line, sent))
  const sendRequest = async (line: string, sent?: unknown) => {
    const { status, body } = await whole(line, sent)
    return status < 400 ? body : body.error_code
  }
  const register = async (subject: string, sent: unknown, query = '') => {
    const response = await sendRequest(`POST /subjects/${subject}/versions${query}`, sent)
    return response.id ?? response
  }
  return { sendRequest, whole, send, register }
}

async function served(seams, store, number: number) {
  const jobs = []
  const examiner = { examine: (job) => (jobs.push(job), examine(job)), close: () => undefined }
  const registry = new Registry(store, examiner, '1.2.3')
  const address = { host: '127.0.0.1', port: number }
  const port = await openRegistryPort({ ...seams, log: silentLogger, address })
  port.serve((request) => registry.serve(request))
  const stop = async () => {
    await port.close()
    await played(seams.clock, registry.close())
  }
  return { ...requesterOf(seams, number), registry, store, port, jobs, stop }
}

export function inMemory() {
  const clock = new VirtualClock()
  return served({ clock, network: memoryNetwork(clock) }, memoryStore(clock, 'cluster'), 8081)
}

export async function onKafka(set: string[] = [], options = {}) {
  const broker = await BrokerHarness.start({
    ...options,
    set: ['group.initial.rebalance.delay.ms=0', ...set],
  })
  const { clock, network } = broker
  const bootstrap = [{ host: 'localhost', port: 9092 }]
  const client = new Client({ network, clock, bootstrap })
  const lines: string[] = []
  return {
    broker,
    clock,
    client,
    lines,
    /**
     * Starts a registry. Its `cut()` permanently closes its connections to the broker, as if the
     * process were killed. Its `hold(text)` delays the next request that contains `text`, and
     * returns a function that sends it.
     */
    async start(port = 8081, more = {}, identity = {}) {
      const sockets = new Set<{ destroy(): void }>()
      let isCut = false
      let held: { text: string; send?: () => void } | undefined
      const hold = (text: string) => {
        const one: typeof held = { text }
        held = one
        return () => one.send()
      }
      const watch = (socket: Socket) => {
        const send = socket.send.bind(socket)
        sockets.add(socket)
        socket.send = (parts, sent) => {
          if (held === undefined || !Buffer.concat(parts as Buffer[]).includes(held.text)) {
            return send(parts, sent)
          }
          held.send = () => send(parts, sent)
          held = undefined
        }
      }
      const own: Network = {
        listen: network.listen.bind(network),
        connect: (address, events, connected) => {
          network.connect(isCut ? { host: 'localhost', port: 1 } : address, events, (result) => {
            if (!(result instanceof Error)) watch(result)
            connected(result)
          })
        },
      }
      const store = new KafkaStore({
        client: { network: own, clock, bootstrap, requestTimeoutMs: 10_000 },
        network,
        topic: '_schemas',
        groupId: 'schema-registry',
        level: 'BACKWARD',
        replicationFactor: 3,
        identity: { scheme: 'http', host: 'localhost', port, isEligible: true, ...identity },
        tls: () => ({ checksHost: true, trusted: undefined }),
        log: createLogger({ clock, write: (line) => lines.push(line) }),
        ...more,
      })
      const cut = () => {
        isCut = true
        for (const socket of sockets) socket.destroy()
      }
      return { ...(await served({ clock, network }, store, port)), cut, hold }
    },
    async create(topic = {}) {
      const configs = [{ name: 'cleanup.policy', value: 'compact' }]
      await played(
        clock,
        createTopics(client, [{ name: '_schemas', numPartitions: 1, configs, ...topic }]),
      )
    },
    /** Produces `[key, value]` pairs to `_schemas`. */
    async write(records: (string | null)[][]) {
      const bytes = (text) => (text === null ? null : Buffer.from(text))
      const all = records.map(([key, value]) => ({ key: bytes(key), value: bytes(value) }))
      await played(clock, produce(client, '_schemas', all))
    },
    records() {
      const read = async () => {
        const found: (string | null)[][] = []
        const text = (bytes) => (bytes === null ? null : Buffer.from(bytes).toString())
        for await (const batch of consume(client, '_schemas', { codecs: new Codecs() })) {
          found.push(...batch.map(({ key, value }) => [text(key), text(value)]))
        }
        return found
      }
      return played(clock, read())
    },
  }
}
