// The offsets that applications of samsa/streams committed with d4c55559: in transactions with
// sequence 0, and with the `side` of a join. Do not change this file.
import { cpSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { Kafka, logLevel } from 'kafkajs'
import { startBroker } from 'samsa'
import * as streams from 'samsa/streams'
import { expect, onTestFinished, test } from 'vitest'
import { scratchDirectory } from '../../support/samsa-process.ts'
import { run } from '../6f18e020/command-line.ts'
import { topologyOf as shopTopology } from '../9f0bcf9e/changelogs-application.ts'
import { clickIn, OPTIONS, topologyOf as counterTopology } from '../e33d545c/application.ts'

const here = import.meta.dirname

async function resume(
  name: string,
  topology: streams.Topology,
  options: { applicationId: string },
) {
  const dataDir = scratchDirectory()
  cpSync(path.join(here, name, 'node1'), dataDir, { recursive: true })
  // The broker has the real clock, so the old records and offsets would expire.
  const config = {
    'log.initial.task.delay.ms': '86400000',
    'log.roll.hours': '2000000',
    'offsets.retention.minutes': '100000000',
  }
  const broker = await startBroker({ port: 0, dataDir, config })
  onTestFinished(() => broker.stop())
  const bootstrapServers = `localhost:${broker.listeners[0].port}`
  const warnings: string[] = []
  const application = new streams.KafkaStreams(topology, {
    ...options,
    bootstrapServers,
    // The records are old, so a warning about retention is right.
    warn: (message) => /retention/i.test(message) || warnings.push(message),
  })
  onTestFinished(() => application.close())
  await application.start()
  const produce = async (topic: string, messages: { key: string; value: string }[]) => {
    const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
    const producer = kafka.producer()
    await producer.connect()
    await producer.send({ topic, messages })
    await producer.disconnect()
  }
  const read = async (words: string) => {
    const out = await run(`consume ${words} --follow -b ${bootstrapServers}`.split(' '))
    return out.trim().split('\n').sort()
  }
  return { dataDir, broker, application, warnings, produce, read }
}

test('an application continues after its transactional commits, which stay valid', async () => {
  const resumed = await resume('exactly-once', counterTopology(streams), OPTIONS)
  expect(resumed.warnings).toEqual([])
  await resumed.produce('clicks', [clickIn(0), clickIn(1)])
  const counts = await resumed.read('counts --offset 0 -n 5')
  expect(counts).toEqual(['user0=1', 'user0=2', 'user0=3', 'user1=1', 'user1=2'])
  await resumed.application.close()
  await resumed.broker.stop()
  const findings = await run(['log', 'verify', resumed.dataDir, '--deep', '--json'])
  expect(findings).not.toContain('legacy-offset-commit')
})

test('a join continues from its state directory without a warning', async () => {
  const stateDir = scratchDirectory()
  cpSync(path.join(here, 'state'), stateDir, { recursive: true })
  const options = { applicationId: 'shop', stateDir }
  const { warnings, produce, read } = await resume('changelogs', shopTopology(streams), options)
  const { start } = JSON.parse(readFileSync(path.join(here, 'changelogs.json'), 'utf8'))
  const payment = { key: 'paid', value: 'card', timestamp: String(start + 3) }
  await produce('payments', [payment])
  expect(await read('out --offset 6 -n 1')).toEqual(['"paid" "book/card"'])
  expect(warnings).toEqual([])
})

test('the stored side reveals that the inputs of the join were swapped', async () => {
  const swapped = { shipments: 'payments', payments: 'shipments' }
  class SwappingBuilder extends streams.StreamsBuilder {
    override stream<K, V>(topic, options: streams.Consumed<K, V>) {
      return super.stream(swapped[topic] ?? topic, options)
    }
  }
  const topology = shopTopology({ ...streams, StreamsBuilder: SwappingBuilder } as typeof streams)
  const { warnings } = await resume('changelogs', topology, { applicationId: 'shop' })
  expect(warnings.join('\n')).toMatch(/shipments.*right side/)
})
