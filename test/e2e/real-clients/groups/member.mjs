// A consumer group member that uses @platformatic/kafka. README.md describes its output.
//   member.mjs MODULES BROKERS GROUP TOPIC consumer|classic
import { writeSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'

const [modules, brokers, groupId, topic, groupProtocol] = process.argv.slice(2)
const entry = path.join(modules, 'node_modules', '@platformatic', 'kafka', 'dist', 'index.js')
const { Consumer } = await import(pathToFileURL(entry).href)

const MAX_UNCOMMITTED = 500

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

/** The next offset of each partition with uncommitted records. */
const positions = new Map()
let uncommitted = 0

async function commit() {
  const offsets = [...positions].filter(([partition]) => owned.has(partition))
  positions.clear()
  uncommitted = 0
  if (offsets.length === 0) return
  try {
    await consumer.commit({
      offsets: offsets.map(([partition, offset]) => ({
        topic,
        partition,
        offset: BigInt(offset),
        leaderEpoch: -1,
      })),
    })
    say('committed', { offsets })
  } catch (error) {
    say('refused', { text: String(error) })
  }
}

// Commit in batches, as the other members do. On a busy machine, a commit for each record is
// slower than the producer, and the records of a new partition then wait behind a growing backlog.
for await (const { partition, offset, value } of stream) {
  if (owned.has(partition)) {
    say('records', { records: [[Number(value.toString()), partition, Number(offset)]] })
    positions.set(partition, Number(offset) + 1)
    uncommitted++
  }
  if (stream.readableLength === 0 || uncommitted >= MAX_UNCOMMITTED) await commit()
}
