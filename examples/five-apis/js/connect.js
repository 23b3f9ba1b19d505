// The Connect API integrates Kafka with other systems through ready-made connectors. Connectors run in a worker, which
// you configure over REST. Here, a source connector reads the lines of a file into a topic, and a sink connector writes
// a topic to another file.
//   connect.js PHONE-FILE BOARD-FILE
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const worker = process.env.CONNECT ?? 'http://localhost:8083'
if (process.argv.length !== 4) throw new Error('Usage: connect.js PHONE-FILE BOARD-FILE')
const [phone, board] = process.argv.slice(2).map((file) => resolve(file))

await run('phone', { 'connector.class': 'FileStreamSource', file: phone, topic: 'phone-orders' })
await run('board', { 'connector.class': 'FileStreamSink', file: board, topics: 'sold' })

async function run(name, config) {
  // PUT creates the connector, or updates it if it already exists.
  const headers = { 'content-type': 'application/json' }
  await callWorker(`/connectors/${name}/config`, { method: 'PUT', headers, body: JSON.stringify(config) })
  // Wait for the connector's task, which does the actual work and starts a moment later.
  for (let tries = 0; tries < 300; tries++) {
    const status = await callWorker(`/connectors/${name}/status`)
    const task = status?.tasks[0]
    if (task?.state === 'FAILED') throw new Error(task.trace)
    if (task?.state === 'RUNNING') return console.log(`${name}: ${status.type} connector, task is ${task.state}`)
    await sleep(200)
  }
  throw new Error(`The task of ${name} did not start within a minute.`)
}

async function callWorker(path, request = { method: 'GET' }) {
  const response = await fetch(worker + path, request)
  // A new connector has no status yet.
  if (response.status === 404 && request.method === 'GET') return undefined
  if (!response.ok) throw new Error(`The worker responded with ${response.status}: ${await response.text()}`)
  return response.json()
}
