// One node of a replicated key-value store. It has no disk and knows no other node: Kafka is its commit log. A write
// goes to the log first, and every node applies the log in its order. So all nodes agree, and a node that has lost
// everything reads the log again.
//   GET /    POST / {"key": "a", "value": 1}    a value of null deletes the key
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { readBody, Refusal, serveJson } from '../lib/http.js'
import { connectConsumer, connectProducer, kafka } from '../lib/kafka.js'

const LOG = 'commit-log'
const APPLY_MS = 30_000
const state = new Map()
/** The state has all records before this offset. */
let applied = 0

// A group of its own, so that this node gets every record.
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
  const deadline = Date.now() + APPLY_MS
  const isBehind = () => applied < offset
  while (isBehind() && Date.now() < deadline) await sleep(5)
  if (isBehind()) throw new Error(`this node is at offset ${applied}, and the log at ${offset}`)
}

// The node answers nothing before it has all that was written until now.
const admin = kafka.admin()
await admin.connect()
const [{ high }] = await admin.fetchTopicOffsets(LOG)
await admin.disconnect()
await catchUp(Number(high))

const producer = await connectProducer()
serveJson('the node', process.argv[2], async (request) => {
  if (request.method === 'GET') return [200, { applied, state: Object.fromEntries(state) }]
  const { key, value } = await readBody(request)
  if (typeof key !== 'string' || value === undefined) throw new Refusal(400, 'a write has a key, which is text, and a value')
  const messages = [{ key, value: value === null ? null : JSON.stringify(value) }]
  const [{ baseOffset }] = await producer.send({ topic: LOG, messages })
  // Then a reader of this node sees the write.
  await catchUp(Number(baseOffset) + 1)
  return [200, { offset: Number(baseOffset) }]
})
