// Writes a data directory in which a streams application has committed an old and a future stream
// time, using a released version:
//
//   npx tsx test/release/write-stream-times.ts CHECKOUT test/release/COMMIT PORT
//
// CHECKOUT is a built clone at the commit of the release. PORT must be free.
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel } from 'kafkajs'
import { TIMES, topologyOf } from './times-application.ts'

const [checkout, target, port] = process.argv.slice(2) as [string, string, string]
const [{ startBroker }, streams] = await Promise.all(
  ['index.js', 'streams.js'].map(
    (name) => import(pathToFileURL(path.resolve(checkout, 'dist', name)).href),
  ),
)

const dataDir = path.join(target, 'times', 'node1')
const config = {
  'offsets.topic.num.partitions': '1',
  'log.message.timestamp.after.max.ms': String(Number.MAX_SAFE_INTEGER),
}
const broker = await startBroker({ port: Number(port), dataDir, config })
const bootstrapServers = `localhost:${port}`
const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
const [admin, producer] = [kafka.admin(), kafka.producer()]
await Promise.all([admin.connect(), producer.connect()])
await admin.createTopics({ topics: [{ topic: 'clicks', numPartitions: 2 }, { topic: 'counts' }] })
const messages = TIMES.map((time, partition) => {
  return { partition, key: `user${partition}`, value: 'home', timestamp: String(time) }
})
await producer.send({ topic: 'clicks', messages })

const options = { applicationId: 'counter', bootstrapServers }
const application = new streams.KafkaStreams(topologyOf(streams), options)
await application.start()
while (Number((await admin.fetchTopicOffsets('counts'))[0].high) < 2) await setTimeout(100)
await Promise.all([application.close(), admin.disconnect(), producer.disconnect()])
await broker.stop()
for (const name of ['.gitignore', '.samsa-reserve']) {
  await rm(path.join(dataDir, name), { force: true })
}
