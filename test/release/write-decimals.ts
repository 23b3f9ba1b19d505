// Writes a data directory with a changelog that holds ExactDecimal values, using a released version:
//
//   npx tsx test/release/write-decimals.ts CHECKOUT test/release/COMMIT
//
// CHECKOUT is a built clone at the commit of the release.
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel } from 'kafkajs'
import { topologyOf } from './decimals-application.ts'

const [checkout, target] = process.argv.slice(2) as [string, string]
const load = (name: string) => import(pathToFileURL(path.resolve(checkout, 'dist', name)).href)
const { startBroker } = await load('index.js')
const streams = await load('streams.js')

const dataDir = path.join(target, 'decimals', 'node1')
const config = { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' }
const broker = await startBroker({ port: 0, dataDir, config })
const bootstrapServers = `localhost:${broker.listeners[0].port}`
const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
const admin = kafka.admin()
const producer = kafka.producer()
await Promise.all([admin.connect(), producer.connect()])
await admin.createTopics({ topics: [{ topic: 'amounts' }, { topic: 'out' }] })
const amounts = ['1.234567890123456789', '0.5', '1.234567890123456789e-7']
await producer.send({ topic: 'amounts', messages: amounts.map((value) => ({ key: 'a', value })) })

const options = { applicationId: 'ledger', bootstrapServers }
const application = new streams.KafkaStreams(topologyOf(streams), options)
await application.start()
while (Number((await admin.fetchTopicOffsets('out'))[0].high) <= amounts.length)
  await setTimeout(100)
await Promise.all([application.close(), admin.disconnect(), producer.disconnect()])
await broker.stop()
for (const name of ['.gitignore', '.samsa-reserve']) {
  await rm(path.join(dataDir, name), { force: true })
}
