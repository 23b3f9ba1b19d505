// Writes a data directory in which a streams application has committed offsets in transactions,
// using a released version:
//
//   npx tsx test/release/write-exactly-once.ts CHECKOUT test/release/COMMIT [--crash]
//
// CHECKOUT is a built clone at the commit of the release. With --crash, it writes `crashed-streams`,
// where one more click in each partition is in a transaction that the application has left open.
import { rm } from 'node:fs/promises'
import { Socket } from 'node:net'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel } from 'kafkajs'
import { clickIn, OPTIONS, topologyOf } from './exactly-once-application.ts'

const [checkout, target] = process.argv.slice(2) as [string, string]
const isCrash = process.argv.includes('--crash')
const load = (name: string) => import(pathToFileURL(path.resolve(checkout, 'dist', name)).href)
const { startBroker } = await load('index.js')
const streams = await load('streams.js')

const dataDir = path.join(target, isCrash ? 'crashed-streams' : 'exactly-once', 'node1')
const config = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'group.min.session.timeout.ms': '1000',
}
const broker = await startBroker({ port: 0, dataDir, config })
const bootstrapServers = `localhost:${broker.listeners[0].port}`
const kafka = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING })
const admin = kafka.admin()
const producer = kafka.producer()
await Promise.all([admin.connect(), producer.connect()])
await admin.createTopics({ topics: [{ topic: 'clicks', numPartitions: 2 }, { topic: 'counts' }] })

async function untilCommitted(count: number): Promise<void> {
  for (;;) {
    const [clicks] = await admin.fetchOffsets({ groupId: 'counter', topics: ['clicks'] })
    if (clicks.partitions.reduce((sum, { offset }) => sum + Number(offset), 0) === count) return
    await setTimeout(100)
  }
}

/** Resolves when an EndTxn request was dropped instead of being sent. It drops all later ones too. */
function dropEndTxn(): Promise<void> {
  const END_TXN = 26
  const { write } = Socket.prototype
  return new Promise((resolve) => {
    Socket.prototype.write = function (this: Socket, chunk: Buffer, ...rest) {
      const isRequest = this.remotePort === broker.listeners[0].port && chunk.length > 6
      if (!isRequest || chunk[4] !== 0 || chunk[5] !== END_TXN)
        return write.call(this, chunk, ...rest)
      resolve()
      return true
    }
  })
}

await producer.send({ topic: 'clicks', messages: [clickIn(0), clickIn(1)] })
const application = new streams.KafkaStreams(topologyOf(streams), {
  ...OPTIONS,
  bootstrapServers,
  ...(isCrash && { sessionTimeoutMs: 2000, closeTimeoutMs: 1000 }),
})
await application.start()
await untilCommitted(2)
await producer.send({ topic: 'clicks', messages: [clickIn(0)] })
await untilCommitted(3)
if (isCrash) {
  const dropped = dropEndTxn()
  await producer.send({ topic: 'clicks', messages: [clickIn(0), clickIn(1)] })
  await dropped
}
await Promise.all([application.close(), admin.disconnect(), producer.disconnect()])
await broker.stop()
for (const name of ['.gitignore', '.samsa-reserve']) {
  await rm(path.join(dataDir, name), { force: true })
}
