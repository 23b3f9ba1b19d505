// Writes a data directory and a state directory with a global table whose keys are in two
// partitions, using a released version:
//
//   npx tsx test/release/write-prices.ts CHECKOUT test/release/COMMIT
//
// CHECKOUT is a built clone at the commit of the release.
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel } from 'kafkajs'
import { topologyOf } from './prices-application.ts'

const [checkout, target] = process.argv.slice(2) as [string, string]
const load = (name: string) => import(pathToFileURL(path.resolve(checkout, 'dist', name)).href)
const { startBroker } = await load('index.js')
const streams = await load('streams.js')

const dataDir = path.join(target, 'prices', 'node1')
const config = { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' }
const broker = await startBroker({ port: 0, dataDir, config })
const bootstrapServers = `localhost:${broker.listeners[0].port}`
const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
const admin = kafka.admin()
const producer = kafka.producer()
await Promise.all([admin.connect(), producer.connect()])
const topics = [{ topic: 'prices', numPartitions: 2 }, { topic: 'orders' }, { topic: 'out' }]
await admin.createTopics({ topics })
const start = Date.now() - 60_000
const row = (key: string, value: string, partition: number, ms: number) => {
  return { key, value, partition, timestamp: String(start + ms) }
}
const old = [row('a', 'old', 0, 0), row('b', 'old', 1, 0)]
const messages = [...old, row('a', 'new', 1, 1000), row('b', 'new', 0, 1000)]
await producer.send({ topic: 'prices', messages })

const stateDir = path.join(target, 'prices-state')
const options = { applicationId: 'pricing', bootstrapServers, stateDir }
const application = new streams.KafkaStreams(topologyOf(streams), options)
await application.start()
const { string } = streams.Serdes
const rows = Object.fromEntries(application.getKeyValueStore('prices', string, string).all())
await writeFile(path.join(target, 'prices.json'), `${JSON.stringify({ start, rows }, null, 2)}\n`)
await Promise.all([application.close(), admin.disconnect(), producer.disconnect()])
await broker.stop()
for (const name of ['.gitignore', '.samsa-reserve']) {
  await rm(path.join(dataDir, name), { force: true })
}
