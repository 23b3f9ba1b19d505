// Follows the log files of all programs, including the broker and the databases, and sends each
// line to the topic `logs`. While Kafka is unavailable, the lines wait in the files.
import { randomUUID } from 'node:crypto'
import { createReadStream, readdirSync } from 'node:fs'
import path from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectProducer, handleExit, logWarning } from '../../../lib/service.ts'
import { kafkaOf, sendJson } from '../kafka.ts'
import { type LogLine, MAX_CHUNK_BYTES, splitLines } from '../logs.ts'
import { setting } from '../settings.ts'

const PAUSE_MS = 1000

handleExit()
const folder = setting('LOG_DIRECTORY')
/** The launcher starts the shipper once for each set of log files. */
const run = randomUUID()
const positions = new Map<string, number>()
const producer = await connectProducer(kafkaOf())
console.log('The shipper is running')

for (let isFailing = false; ; await sleep(PAUSE_MS)) {
  try {
    for (const name of readdirSync(folder)) if (name.endsWith('.log')) await ship(name)
    isFailing = false
  } catch (error) {
    if (!isFailing) logWarning(`Cannot ship the logs, retrying: ${(error as Error).message}`)
    isFailing = true
  }
}

async function ship(name: string): Promise<void> {
  const start = positions.get(name) ?? 0
  const range = { start, end: start + MAX_CHUNK_BYTES - 1 }
  const chunk = await buffer(createReadStream(path.join(folder, name), range))
  const { lines, end } = splitLines(chunk, start)
  const program = path.basename(name, '.log')
  const time = Date.now()
  const records = lines.map((line): [string, LogLine] => [program, { run, time, ...line }])
  await sendJson(producer, 'logs', records)
  positions.set(name, end)
}
