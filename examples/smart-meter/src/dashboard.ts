// The Kafka clients behind the page: a consumer that keeps each meter's recent values, and a
// producer for the switch.
import { randomUUID } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { Partitioners } from 'kafkajs'
import { createClient } from '../../lib/client.ts'
import { meterOf, parseQuarter, parseReading, type Quarter, type Reading } from './messages.ts'

const MAX_METERS = 500
const MAX_READINGS = 120
const MAX_QUARTERS = 8

interface MeterView {
  name: string
  readings: Reading[]
  quarters: Quarter[]
}

interface Events {
  record: [topic: string, key: string, value: string]
  quarter: [meter: string, quarter: Quarter]
  warning: [message: string]
}

export class Dashboard extends EventEmitter<Events> {
  readonly meters = new Map<string, MeterView>()
  readonly #producer
  readonly #consumer
  #hasWarned = false

  constructor(bootstrapServers: string) {
    super()
    const kafka = createClient(bootstrapServers, { clientId: 'dashboard' })
    this.#producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
    // A new group has no committed offsets, so every start rebuilds the view from the topics.
    const groupId = `dashboard-${randomUUID().slice(0, 8)}`
    this.#consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200 })
    this.#consumer.on('consumer.crash', ({ payload }) => {
      this.emit('warning', `The dashboard's consumer failed: ${payload.error.message}`)
    })
  }

  async start(): Promise<void> {
    await Promise.all([this.#producer.connect(), this.#consumer.connect()])
    await this.#consumer.subscribe({ topics: ['sma-kafka', 'sma-quarters'], fromBeginning: true })
    await this.#consumer.run({
      eachMessage: async ({ topic, message }) => {
        const [key, value] = [String(message.key), String(message.value)]
        try {
          if (topic === 'sma-kafka') this.#addReading(message.key, JSON.parse(value))
          if (topic === 'sma-quarters') this.#addQuarter(key, parseQuarter(JSON.parse(value)))
        } catch (error) {
          // Throwing would retry the record forever, and block the records after it.
          // The stream processor already warns of an invalid reading.
          if (topic === 'sma-quarters' || error instanceof RangeError) this.#warnOnce(topic, error)
        }
        this.emit('record', topic, key, value)
      },
    })
  }

  /** Resolves when Kafka has stored the command. The meter confirms it in its next reading. */
  async switchRelay(meter: string, state: 'on' | 'off'): Promise<void> {
    await this.#producer.send({ topic: 'sma-commands', messages: [{ key: meter, value: state }] })
  }

  async stop(): Promise<void> {
    await Promise.all([this.#producer.disconnect(), this.#consumer.disconnect()])
  }

  #warnOnce(topic: string, error: unknown): void {
    if (!this.#hasWarned) this.emit('warning', `Skipped a record of ${topic}. ${String(error)}`)
    this.#hasWarned = true
  }

  #addReading(key: Buffer | null, message: unknown): void {
    const reading = parseReading(message)
    const meter = this.#meter(meterOf(key, reading))
    const others = meter.readings.filter(({ time }) => time !== reading.time)
    meter.readings = [...others, reading].sort((a, b) => a.time - b.time).slice(-MAX_READINGS)
  }

  #addQuarter(name: string, quarter: Quarter): void {
    const meter = this.#meter(name)
    const others = meter.quarters.filter(({ from }) => from !== quarter.from)
    meter.quarters = [...others, quarter].sort((a, b) => a.from - b.from).slice(-MAX_QUARTERS)
    this.emit('quarter', name, quarter)
  }

  #meter(name: string): MeterView {
    const known = this.meters.get(name)
    if (known) return known
    if (this.meters.size >= MAX_METERS) throw new RangeError(`More than ${MAX_METERS} meters`)
    const meter = { name, readings: [], quarters: [] }
    this.meters.set(name, meter)
    return meter
  }
}
