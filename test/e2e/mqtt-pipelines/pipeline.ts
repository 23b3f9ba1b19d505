// Runs the parts of one pipeline in this process: a broker, its MQTT port or a bridge, a streams
// application, and a device that also subscribes to all of the pipeline's MQTT topics.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import mqtt, { type MqttClient } from 'mqtt'
import { systemClock } from '../../../base/clock.ts'
import { systemRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import type { RunningBridge } from '../../../src/addons/mqtt/bridge/bridge.ts'
import type { KafkaStreams } from '../../../src/addons/streams/index.ts'
import { Client, committedOffsets, Consumer } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import type { startKafka } from '../../../src/testing/index.ts'
import { sleep, until } from '../../support/until.ts'
import { INPUTS, type Reading, routesOf, type Scenario, topologyOf } from './scenario.ts'

export type Samsa = Awaited<ReturnType<typeof loadSamsa>>

export async function loadSamsa(root: string) {
  const load = (file: string) => import(pathToFileURL(path.resolve(root, 'src', file)).href)
  // Up to 0.3.0, the bridge and the port have no folders.
  const isFlat = existsSync(path.resolve(root, 'src/addons/mqtt/port.ts'))
  const loadMqtt = (name: string) => load(`addons/mqtt/${isFlat ? '.' : name}/${name}.ts`)
  return {
    streams: await load('addons/streams/index.ts'),
    testing: await load('testing/index.ts'),
    bridge: await loadMqtt('bridge'),
    port: await loadMqtt('port'),
    routes: await load('addons/mqtt/routes.ts'),
  }
}

export interface PipelineOptions {
  samsa: Samsa
  /** The first level of all MQTT topics, so that pipelines can share one Mosquitto. */
  prefix: string
  /** Mosquitto's port, or null to use the built-in port. */
  mosquitto: number | null
  stateDir: string
}

const host = '127.0.0.1'
const TOPICS = Object.fromEntries([...INPUTS, 'out', 'archive', 'settings'].map((one) => [one, 1]))

/** Polls less and less often, because the requests of waiting pipelines slow down the others. */
function waitUntil(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  const startMs = performance.now()
  const later = () => sleep(Math.min(1000, performance.now() - startMs)).then(() => false)
  return until(what, 60_000, async () => (await isDone()) || later(), 5)
}

export class Pipeline {
  kafka: Awaited<ReturnType<typeof startKafka>>
  application: KafkaStreams
  scenario: Scenario
  /** The warnings of all parts, and the error that has stopped the application. */
  readonly warnings: string[] = []
  hasFailed = false
  readonly #options: PipelineOptions
  #admin: Client
  #mqtt: RunningBridge | undefined
  #url: string
  #device: MqttClient
  #received: string[] = []
  #markers = 0

  constructor(scenario: Scenario, options: PipelineOptions) {
    this.scenario = scenario
    this.#options = options
  }

  async start(): Promise<void> {
    const { samsa, prefix, mosquitto } = this.#options
    // The fixture's own port takes part in resets, but its routes cannot be edited.
    const hasPort = mosquitto === null && this.scenario.disturbance !== 'edited route'
    this.kafka = await samsa.testing.startKafka({
      topics: TOPICS,
      // Retention would delete the results, whose event times are in 1970.
      config: {
        'log.initial.task.delay.ms': '3600000',
        'offsets.topic.num.partitions': '1',
        'transaction.state.log.num.partitions': '1',
      },
      ...(hasPort && { mqttRoutes: routesOf(this.scenario, prefix) }),
    })
    this.#admin = new Client(this.#connection())
    this.#url = hasPort ? this.kafka.mqttUrl : await this.#startMqtt()
    await this.#subscribe()
    await this.startApplication()
  }

  #connection() {
    const bootstrap = [{ host, port: Number(this.kafka.bootstrapServers.split(':')[1]) }]
    return { network: tcpNetwork(), clock: systemClock(), bootstrap }
  }

  async #startMqtt(): Promise<string> {
    const { samsa, prefix, mosquitto } = this.#options
    const warn = (message: string) => void this.warnings.push(message)
    let isConnected = false
    const options = {
      ...this.#connection(),
      routes: routesOf(this.scenario, prefix).map((one) =>
        samsa.routes.parseAnyRoute(one, 'route'),
      ),
      deadLetterTopic: 'mqtt-dead-letters',
      log(level: string, message: string) {
        isConnected ||= message.includes('Connected to the MQTT broker')
        if (level === 'warn' || level === 'error') warn(message)
      },
    }
    if (mosquitto === null) {
      const port = await samsa.port.openMqttPort({
        ...options,
        random: systemRandom(),
        address: { host, port: 0 },
      })
      this.#mqtt = port
      return `mqtt://${host}:${port.address.port}`
    }
    const remote = { network: tcpNetwork(), address: { host, port: mosquitto }, clientId: prefix }
    this.#mqtt = samsa.bridge.startBridge({ ...options, mqtt: remote, failed: warn })
    await waitUntil('the bridge to connect', () => isConnected)
    return `mqtt://${host}:${mosquitto}`
  }

  async #subscribe(): Promise<void> {
    const { prefix } = this.#options
    this.#received = []
    this.#device = await mqtt.connectAsync(this.#url, { protocolVersion: 5, reconnectPeriod: 0 })
    this.#device.on('error', (error) => this.warnings.push(`The device failed: ${error.message}`))
    this.#device.on('message', (topic, payload) => {
      this.#received.push(`${topic.slice(prefix.length + 1)} ${payload.toString()}`)
    })
    await this.#device.subscribeAsync(`${prefix}/#`, { qos: 1 })
  }

  /** Restarts the port or bridge. The device then subscribes again, to get the retained messages. */
  async editRoutes(edited: Scenario): Promise<void> {
    await this.#device.endAsync()
    await this.#mqtt.stop()
    this.scenario = edited
    this.#url = await this.#startMqtt()
    await this.#subscribe()
    await this.takeMessages()
    await this.#device.endAsync()
    await this.#subscribe()
  }

  async startApplication({ isEdited = false } = {}): Promise<void> {
    const { samsa, stateDir } = this.#options
    await this.application?.close()
    this.hasFailed = false
    const failed = (error: Error) => {
      this.hasFailed = true
      this.warnings.push(error.message)
    }
    this.application = new samsa.streams.KafkaStreams(
      topologyOf(samsa.streams, this.scenario, isEdited),
      {
        applicationId: 'app',
        bootstrapServers: this.kafka.bootstrapServers,
        processingGuarantee: this.scenario.guarantee,
        unreadableRecords: 'skip',
        ...(this.scenario.hasStateDir && { stateDir }),
        warn: (message: string) => this.warnings.push(message),
        failed,
      },
    )
    await this.application.start().catch(failed)
  }

  /** Publishes each reading when the one before it has been processed, as the driver does. */
  async publish(readings: Reading[]): Promise<void> {
    for (const { topic, key, payload, expires } of readings) {
      const properties = expires ? { messageExpiryInterval: 3600 } : {}
      await this.send(`cars/${key}/${topic}`, payload, { properties })
      await (topic === 'global' ? this.#awaitGlobalTable() : this.settle())
    }
  }

  /** Resolves when the message is in Kafka. */
  async send(mqttTopic: string, payload: string, options: object): Promise<void> {
    const before = this.#mqtt?.traffic().received
    await this.#device.publishAsync(`${this.#options.prefix}/${mqttTopic}`, payload, {
      qos: 1,
      ...options,
    })
    // The built-in port acknowledges a message only when Kafka has it.
    if (this.#options.mosquitto === null) return
    await waitUntil('a message to reach Kafka', () => {
      const { received, waiting } = this.#mqtt.traffic()
      return received > before && waiting === 0
    })
  }

  async #awaitGlobalTable(): Promise<void> {
    const { string } = this.#options.samsa.streams.Serdes
    const value = `${++this.#markers}`
    await this.kafka.produce('global', { key: 'marker', value })
    const isRead = () =>
      this.application.getKeyValueStore('global', string, string).get('marker') === value
    await waitUntil(
      'the global table',
      () => this.hasFailed || (this.application.state === 'RUNNING' && isRead()),
    )
  }

  async settle(): Promise<void> {
    await waitUntil(
      'the application',
      async () => this.hasFailed || (await this.kafka.lag('app')) === 0,
    )
  }

  /** Returns the messages since the last call, which end with a marker on the outbound route. */
  async takeMessages(): Promise<string[]> {
    const value = `marker ${++this.#markers}`
    await this.kafka.produce('out', { key: 'marker', value })
    await waitUntil('the outbound route', () => this.#received.some((one) => one.endsWith(value)))
    return this.#received.splice(0).filter((one) => !/marker|^settings/.test(one))
  }

  async rewind(): Promise<void> {
    await this.application.close()
    const committed = await committedOffsets(this.#admin, 'app')
    const tool = new Consumer({ client: this.#admin, groupId: 'app', codecs: new Codecs() })
    const topics = INPUTS.filter((topic) => committed.has(topic))
    await tool.commit(topics.map((topic) => ({ topic, partition: 0, offset: 0 })))
    await tool.close()
  }

  async stop(): Promise<void> {
    await Promise.all([this.application?.close(), this.#device?.endAsync(true), this.#mqtt?.stop()])
    await this.#admin?.close()
    await this.kafka?.stop()
  }
}
