// The Connect API joins Kafka to other systems with connectors that exist already. They run in a worker, which is told
// over REST what to do. Here a source reads the lines of one file into a topic, and a sink writes a topic to another.
//   connect.js PHONE-FILE BOARD-FILE
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const worker = process.env.CONNECT ?? 'http://localhost:8083'
if (process.argv.length !== 4) throw new Error('Usage: connect.js PHONE-FILE BOARD-FILE')
const [phone, board] = process.argv.slice(2).map((file) => resolve(file))

await run('phone', { 'connector.class': 'FileStreamSource', file: phone, topic: 'phone-orders' })
await run('board', { 'connector.class': 'FileStreamSink', file: board, topics: 'sold' })

async function run(name, config) {
  // PUT makes the connector, or changes the one of this name.
  const headers = { 'content-type': 'application/json' }
  await ask(`/connectors/${name}/config`, { method: 'PUT', headers, body: JSON.stringify(config) })
  // The work is done by the connector's tasks, which start a moment later.
  for (let tries = 0; tries < 300; tries++) {
    const status = await ask(`/connectors/${name}/status`)
    const task = status?.tasks[0]
    if (task?.state === 'FAILED') throw new Error(task.trace)
    if (task?.state === 'RUNNING') return console.log(`${name}: a ${status.type}, its task is ${task.state}`)
    await sleep(200)
  }
  throw new Error(`The task of ${name} has not started within a minute.`)
}

async function ask(path, request = { method: 'GET' }) {
  const answer = await fetch(worker + path, request)
  // A new connector has no status yet.
  if (answer.status === 404 && request.method === 'GET') return undefined
  if (!answer.ok) throw new Error(`The worker answers ${answer.status}: ${await answer.text()}`)
  return answer.json()
}
