// Follows the log files of all programs, those of broker and databases too, and sends each line to the topic `logs`.
// While Kafka is away the lines wait in their files.
import { createReadStream, readdirSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectSender } from '../shared/kafka.js'
import { log } from '../shared/log.js'

const directory = process.env.LOG_DIRECTORY
/** Of one file at a time; with their JSON around them the lines still fit into one batch. */
const MOST_BYTES = 32 * 1024

const send = await connectSender()
const positions = new Map()

async function ship(service) {
  const start = positions.get(service) ?? 0
  const bytes = await buffer(createReadStream(`${directory}/${service}.log`, { start, end: start + MOST_BYTES - 1 }))
  // A line that is being written waits for its end. One that is too long is cut into pieces.
  const length = bytes.lastIndexOf('\n') + 1 || (bytes.length === MOST_BYTES ? MOST_BYTES : 0)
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

console.log('the shipper runs')
for (;;) {
  for (const file of readdirSync(directory).filter((each) => each.endsWith('.log'))) {
    await ship(file.slice(0, -'.log'.length)).catch((error) => log.warn(`${file} waits: ${error.message}`))
  }
  await sleep(1000)
}
