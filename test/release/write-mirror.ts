// Writes the directory of `samsa mirror`, and that of its source, using a released version:
//
//   npx tsx test/release/write-mirror.ts CHECKOUT test/release/COMMIT PORT
//
// CHECKOUT is a built clone at the commit of the release. PORT and PORT + 1 must be free.
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { programOutput } from '../support/program.ts'

const [checkout, target, port] = process.argv.slice(2) as [string, string, string]
const { startBroker } = await import(pathToFileURL(path.resolve(checkout, 'dist', 'index.js')).href)
const [source, copy] = ['source', 'copy'].map((name) => path.join(target, 'mirror', name))

const config = { 'offsets.topic.num.partitions': '1' }
const broker = await startBroker({ port: Number(port), dataDir: source, config })
const kafka = new Kafka({ brokers: [`localhost:${port}`], logLevel: logLevel.NOTHING })
const admin = kafka.admin()
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
await Promise.all([admin.connect(), producer.connect()])
const configEntries = [
  { name: 'cleanup.policy', value: 'compact' },
  { name: 'delete.retention.ms', value: '1000' },
]
await admin.createTopics({
  topics: [
    { topic: 'events', numPartitions: 1 },
    { topic: 'table', numPartitions: 1, configEntries },
  ],
})
for (const topic of ['events', 'table']) {
  for (const key of ['a', 'b']) await producer.send({ topic, messages: [{ key, value: 'old' }] })
}
const partitions = [{ partition: 0, offset: '1' }]
await admin.setOffsets({ groupId: 'readers', topic: 'events', partitions })
await Promise.all([admin.disconnect(), producer.disconnect()])

const args = [path.join(checkout, 'bin', 'samsa'), 'mirror', '--once', '--no-console']
args.push('--from', `localhost:${port}`, '--port', String(Number(port) + 1), '--data-dir', copy)
await programOutput(process.execPath, [...args, '--set', 'offsets.topic.num.partitions=1'])
await broker.stop()
for (const directory of [source, copy]) {
  for (const name of ['.gitignore', '.samsa-reserve']) {
    await rm(path.join(directory, name), { force: true })
  }
}
const contents = { writtenAt: Date.now() }
await writeFile(path.join(target, 'mirror.json'), `${JSON.stringify(contents, null, 2)}\n`)
