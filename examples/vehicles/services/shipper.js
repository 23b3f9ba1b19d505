// Tails the log files of all programs, including the broker and the databases, and sends each line to the `logs` topic.
// While Kafka is unavailable, the lines stay in the files and are sent later.
import { createReadStream, readdirSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectSender } from '../shared/kafka.js'
import { log } from '../shared/log.js'

const directory = process.env.LOG_DIRECTORY
/** The maximum to read from a file at once. It is small enough that the JSON-encoded lines fit into one batch. */
const MAX_BYTES = 32 * 1024

const send = await connectSender()
const positions = new Map()

async function ship(service) {
  const start = positions.get(service) ?? 0
  const bytes = await buffer(createReadStream(`${directory}/${service}.log`, { start, end: start + MAX_BYTES - 1 }))
  // Leave an incomplete last line for the next read. Split a line that is longer than MAX_BYTES.
  const length = bytes.lastIndexOf('\n') + 1 || (bytes.length === MAX_BYTES ? MAX_BYTES : 0)
  const records = []
  for (let at = 0; at < length;) {
    const end = bytes.indexOf('\n', at) + 1 || length
    const text = bytes.toString('utf8', at, end).trimEnd()
    if (text !== '') records.push([service, { position: start + at, time: Date.now(), text }])
    at = end
  }
  if (records.length > 0) await send('logs', records)
  positions.set(service, start + length)
}

console.log('the shipper is running')
for (;;) {
  for (const file of readdirSync(directory).filter((each) => each.endsWith('.log'))) {
    await ship(file.slice(0, -'.log'.length)).catch((error) => log.warn(`could not ship ${file}, will retry: ${error.message}`))
  }
  await sleep(1000)
}
