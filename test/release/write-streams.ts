// Writes a data directory with the changelogs of a streams application, and the application's state
// directory, using a released version:
//
//   npx tsx test/release/write-streams.ts CHECKOUT test/release/COMMIT PORT
//
// CHECKOUT is a built clone at the commit of the release. PORT must be free.
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { INPUTS, topologyOf } from './shop-application.ts'

const [checkout, target, port] = process.argv.slice(2) as [string, string, string]
const released = (name: string) => import(pathToFileURL(path.resolve(checkout, 'dist', name)).href)
const { startBroker } = await released('index.js')
const streams = await released('streams.js')

const dataDir = path.join(target, 'changelogs', 'node1')
const config = { 'offsets.topic.num.partitions': '1' }
const broker = await startBroker({ port: Number(port), dataDir, config })
const bootstrapServers = `localhost:${port}`
const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
const admin = kafka.admin()
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
await Promise.all([admin.connect(), producer.connect()])
await admin.createTopics({
  topics: [...INPUTS, 'out'].map((topic) => ({ topic, numPartitions: 1 })),
})

/** The start of a window, ten minutes ago. */
const start = (Math.floor(Date.now() / 60_000) - 10) * 60_000
for (const [topic, key, value, ms] of [
  ['customers', 'a', 'Ann', 0],
  ['orders', '1', 'a1', 1],
  ['orders', '2', 'b2', 1],
  ['clicks', 'ann', 'home', 1],
  ['clicks', 'ann', 'cart', 2],
  ['shipments', 'paid', 'book', 1],
  ['shipments', 'unpaid', 'lamp', 2],
] as const) {
  await producer.send({ topic, messages: [{ key, value, timestamp: String(start + ms) }] })
}

const application = new streams.KafkaStreams(topologyOf(streams), {
  applicationId: 'shop',
  bootstrapServers,
  stateDir: path.join(target, 'state'),
})
await application.start()
// One foreign-key result, two counts, and three changes of a session.
while (Number((await admin.fetchTopicOffsets('out'))[0].high) < 6) {
  await new Promise((resolve) => setTimeout(resolve, 100))
}
await application.close()
await Promise.all([admin.disconnect(), producer.disconnect()])
await broker.stop()
for (const name of ['.gitignore', '.samsa-reserve']) {
  await rm(path.join(dataDir, name), { force: true })
}
await writeFile(path.join(target, 'changelogs.json'), `${JSON.stringify({ start }, null, 2)}\n`)
