// verify.js write PORT...    300 writes to ten keys, through these nodes at once; compares the nodes with them
// verify.js compacted PORT   waits until the broker has removed overwritten records
// verify.js same PORT...     compares the other nodes with the first
import { check, summary } from '../lib/checks.js'
import { readTopic } from '../lib/samsa.js'
import { seeded } from '../lib/seeded.js'

const [command, ...ports] = process.argv.slice(2)
const read = async (port) => (await fetch(`http://localhost:${port}`)).json()
async function write(port, key, value) {
  const answer = await fetch(`http://localhost:${port}`, { method: 'POST', body: JSON.stringify({ key, value }) })
  if (!answer.ok) throw new Error(await answer.text())
  return { key, value, offset: (await answer.json()).offset }
}

if (command === 'write') {
  const { below } = seeded(ports.length)
  const { state } = await read(ports[0])
  const writes = []
  for (let round = 0; round < 30; round++) {
    const some = Array.from({ length: 10 }, (_, i) => write(ports[i % ports.length], `key-${below(10)}`, below(4) === 0 ? null : below(1000)))
    writes.push(...(await Promise.all(some)))
  }
  // Of two writes to a key, the one with the higher offset counts.
  for (const { key, value } of writes.toSorted((a, b) => a.offset - b.offset)) {
    if (value === null) delete state[key]
    else state[key] = value
  }
  for (const port of ports) await check(`the node at ${port} has the last writes`, async () => (await read(port)).state, state)
} else if (command === 'compacted') {
  // The broker compacts only segments that are closed, and a write closes one that is old enough.
  const count = async () => (await write(ports[0], 'tick', Date.now()), (await readTopic('commit-log')).length)
  console.log(`The log has ${await check('the log gets short', count, (records) => records < 50)} records of more than 600.`)
} else {
  const first = await read(ports[0])
  // Not waited for: a node that answers has caught up.
  for (const port of ports.slice(1)) {
    const other = await read(port)
    await check(`the node at ${port} has it all from the log`, () => other, first)
  }
}
summary()
