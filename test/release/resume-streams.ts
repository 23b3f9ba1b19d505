// Starts a broker on the data directory of a release, and a streams application on that broker.
import { Kafka, logLevel, type Message, Partitioners } from 'kafkajs'
import { onTestFinished } from 'vitest'
import { startBroker } from '../../src/index.ts'
import * as streams from '../../src/addons/streams/index.ts'
import { run } from '../support/command-line.ts'
import { scratchCopy } from './recorded.ts'

/** The broker has the real clock, so the old records and offsets would expire. */
const KEEP_EVERYTHING = {
  'log.initial.task.delay.ms': '86400000',
  'log.retention.ms': '-1',
  'log.roll.hours': '2000000',
  'offsets.retention.minutes': '100000000',
}

export async function openStreamsData(commit: string, name: string) {
  const dataDir = scratchCopy(commit, `${name}/node1`)
  const broker = await startBroker({ port: 0, dataDir, config: KEEP_EVERYTHING })
  onTestFinished(() => broker.stop())
  const bootstrapServers = `localhost:${broker.listeners[0].port}`
  const warnings: string[] = []

  async function resume(topology: streams.Topology, options: { applicationId: string }) {
    const application = new streams.KafkaStreams(topology, {
      ...options,
      bootstrapServers,
      warn: (message) => warnings.push(message),
    })
    onTestFinished(() => application.close())
    await application.start()
    return application
  }
  async function produce(topic: string, messages: Message[]): Promise<void> {
    const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
    await producer.connect()
    await producer.send({ topic, messages })
    await producer.disconnect()
  }
  /** Waits for `count` records after the first `skipped`, and returns them in sorted order. */
  async function read(topic: string, skipped: number, count: number, format = '%s') {
    const words = `consume ${topic} --offset 0 -n ${skipped + count} --follow --committed -b ${bootstrapServers}`
    const lines = await run([...words.split(' '), '--format', `${format}\n`])
    return lines.trim().split('\n').slice(skipped).sort()
  }
  return { dataDir, broker, bootstrapServers, warnings, resume, produce, read }
}
