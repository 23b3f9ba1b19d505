// Starts and stops 200 brokers, several at a time, in a process without a test runner. After the
// 50th broker and after the last, prints the open handles, file descriptors and heap usage as JSON.
import { readdirSync } from 'node:fs'
import { startKafka } from '../../../dist/testing.js'

const ALL = 200
const EARLY = 50
const AT_ONCE = 10

// Open the stdout pipe now, because it also counts as a handle.
process.stdout.write('')
for (let started = 0; started < ALL;) {
  await Promise.all(Array.from({ length: AT_ONCE }, useOne))
  started += AT_ONCE
  if (started === EARLY || started === ALL) await report(started)
}

async function useOne() {
  const kafka = await startKafka({ topics: { orders: 3 } })
  await kafka.produce('orders', 'a', 'b')
  await kafka.waitFor('orders')
  await kafka.reset()
  await kafka.stop()
}

async function report(brokers) {
  // Wait for the cleanup that `stop()` defers to later ticks, and for finalizers to run.
  for (let turn = 0; turn < 20; turn++) {
    await new Promise(setImmediate)
    globalThis.gc()
  }
  const handles = process.getActiveResourcesInfo().sort()
  const descriptors = readdirSync('/proc/self/fd').length
  const heap = process.memoryUsage().heapUsed
  process.stdout.write(`${JSON.stringify({ brokers, handles, descriptors, heap })}\n`)
}
