// A consumer group member that uses @platformatic/kafka. README.md describes its output.
//   member.mjs MODULES BROKERS GROUP TOPIC consumer|classic
import { writeSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'

const [modules, brokers, groupId, topic, groupProtocol] = process.argv.slice(2)
const entry = path.join(modules, 'node_modules', '@platformatic', 'kafka', 'dist', 'index.js')
const { Consumer } = await import(pathToFileURL(entry).href)

const say = (event, members = {}) =>
  writeSync(1, `${JSON.stringify({ event, at: Date.now(), ...members })}\n`)

const classic = {
  sessionTimeout: 10_000,
  heartbeatInterval: 500,
  rebalanceTimeout: 20_000,
  protocols: [{ name: 'cooperative-sticky', version: 3 }],
}
const consumer = new Consumer({
  clientId: 'member',
  bootstrapBrokers: brokers.split(','),
  groupId,
  groupProtocol,
  autocommit: false,
  retries: true,
  retryDelay: 100,
  ...(groupProtocol === 'classic' ? classic : {}),
})
consumer.on('error', (error) => say('error', { text: String(error) }))

// The library has no event that lists assigned partitions, so intercept writes to `assignments`.
let owned = new Set()
let assignments = consumer.assignments
Object.defineProperty(consumer, 'assignments', {
  get: () => assignments,
  set(next) {
    assignments = next
    const now = new Set(next?.find((one) => one.topic === topic)?.partitions)
    const lost = [...owned].filter((partition) => !now.has(partition))
    const gained = [...now].filter((partition) => !owned.has(partition))
    owned = now
    if (lost.length > 0) say('revoked', { partitions: lost })
    if (gained.length > 0) say('assigned', { partitions: gained })
  },
})

const options = { mode: 'committed', fallbackMode: 'earliest', maxWaitTime: 100 }
const stream = await consumer.consume({ topics: [topic], autocommit: false, ...options })
process.on('SIGTERM', () => {
  void stream
    .close()
    .then(() => consumer.close())
    .then(() => {
      say('left')
      process.exit(0)
    })
})
for await (const message of stream) {
  const { partition, offset, value } = message
  if (!owned.has(partition)) continue
  say('records', { records: [[Number(value.toString()), partition, Number(offset)]] })
  try {
    const committed = { topic, partition, offset: offset + 1n, leaderEpoch: -1 }
    await consumer.commit({ offsets: [committed] })
    say('committed', { offsets: [[partition, Number(offset) + 1]] })
  } catch (error) {
    say('refused', { text: String(error) })
  }
}
