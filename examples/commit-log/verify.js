// verify.js write PORT...    Send 300 concurrent writes to ten keys through these nodes, then check each node's state
// verify.js compacted PORT   Wait until compaction has removed the overwritten records
// verify.js same PORT...     Check that the other nodes have the same state as the first
import { check, summary } from '../lib/checks.js'
import { readTopic } from '../lib/samsa.js'
import { seeded } from '../lib/seeded.js'

const [command, ...ports] = process.argv.slice(2)
const read = async (port) => (await fetch(`http://localhost:${port}`)).json()
async function write(port, key, value) {
  const response = await fetch(`http://localhost:${port}`, { method: 'POST', body: JSON.stringify({ key, value }) })
  if (!response.ok) throw new Error(await response.text())
  return { key, value, offset: (await response.json()).offset }
}

if (command === 'write') {
  const { below } = seeded(ports.length)
  const { state } = await read(ports[0])
  const writes = []
  for (let round = 0; round < 30; round++) {
    const some = Array.from({ length: 10 }, (_, i) => write(ports[i % ports.length], `key-${below(10)}`, below(4) === 0 ? null : below(1000)))
    writes.push(...(await Promise.all(some)))
  }
  // If two writes have the same key, the one with the higher offset wins.
  for (const { key, value } of writes.toSorted((a, b) => a.offset - b.offset)) {
    if (value === null) delete state[key]
    else state[key] = value
  }
  for (const port of ports) await check(`the node at ${port} has the latest value of each key`, async () => (await read(port)).state, state)
} else if (command === 'compacted') {
  // The broker compacts only inactive segments. A write rolls the active segment once it is older than segment.ms.
  const count = async () => (await write(ports[0], 'tick', Date.now()), (await readTopic('commit-log')).length)
  console.log(`Compaction left ${await check('compaction shrinks the log', count, (records) => records < 50)} of more than 600 records.`)
} else {
  const first = await read(ports[0])
  // Read only once, because a node serves requests only after it has caught up.
  for (const port of ports.slice(1)) {
    const other = await read(port)
    await check(`the node at ${port} has rebuilt its state from the log`, () => other, first)
  }
}
summary()
