// One node of a replicated key-value store that uses Kafka as its commit log. The node stores nothing on disk and never
// contacts the other nodes. Every write goes to the log first, and every node applies the log in order. All nodes
// therefore reach the same state, and a node that has lost its state reads the log again.
//   GET /                            Returns the state
//   POST / {"key": "a", "value": 1}  Sets a key, or deletes it if the value is null
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { readBody, HttpError, serveJson } from '../lib/http.js'
import { connectConsumer, connectProducer, kafka } from '../lib/kafka.js'

const LOG = 'commit-log'
const CATCH_UP_TIMEOUT_MS = 30_000
const state = new Map()
/** All records before this offset have been applied to the state. */
let applied = 0

// Each node has its own consumer group, so that it receives every record.
const consumer = await connectConsumer(randomUUID(), [LOG])
await consumer.run({
  autoCommit: false,
  eachMessage: async ({ message: { key, value, offset } }) => {
    if (value === null) state.delete(key.toString())
    else state.set(key.toString(), JSON.parse(value.toString()))
    applied = Number(offset) + 1
  },
})

async function catchUp(offset) {
  const deadline = Date.now() + CATCH_UP_TIMEOUT_MS
  const isBehind = () => applied < offset
  while (isBehind() && Date.now() < deadline) await sleep(5)
  if (isBehind()) throw new Error(`timed out catching up to offset ${offset}; this node is at offset ${applied}`)
}

// Catch up to the end of the log before serving requests.
const admin = kafka.admin()
await admin.connect()
const [{ high }] = await admin.fetchTopicOffsets(LOG)
await admin.disconnect()
await catchUp(Number(high))

const producer = await connectProducer()
serveJson('the node', process.argv[2], async (request) => {
  if (request.method === 'GET') return [200, { applied, state: Object.fromEntries(state) }]
  const { key, value } = await readBody(request)
  if (typeof key !== 'string' || value === undefined) throw new HttpError(400, 'the body must have a string "key" and a "value"')
  const messages = [{ key, value: value === null ? null : JSON.stringify(value) }]
  const [{ baseOffset }] = await producer.send({ topic: LOG, messages })
  // Wait until the write is applied, so that a later read from this node sees it.
  await catchUp(Number(baseOffset) + 1)
  return [200, { offset: Number(baseOffset) }]
})
