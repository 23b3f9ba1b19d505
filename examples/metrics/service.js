// `service.js NAME` reports its own CPU time and memory to Kafka four times per second. The name selects the workload:
// "busy" computes for a tenth of the time, "hungry" allocates 64 MB, and any other name stays idle.
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectProducer } from '../lib/kafka.js'

const name = process.argv[2]
const kept = []
function work() {
  if (name === 'busy') for (const from = process.cpuUsage(); process.cpuUsage(from).user < 25_000; ) randomBytes(100_000)
  if (name === 'hungry' && kept.length < 16) kept.push(Buffer.alloc(4 << 20, 1))
}

const producer = await connectProducer()
console.log(`${name} is running`)
for (let last = process.cpuUsage(); ; await sleep(250)) {
  work()
  const { user, system } = process.cpuUsage(last)
  last = process.cpuUsage()
  const sample = { cpuMs: Math.round((user + system) / 1000), memoryMb: Math.round(process.memoryUsage.rss() / 2 ** 20) }
  // A failure to send metrics must not stop the service.
  await producer.send({ topic: 'metrics', messages: [{ key: name, value: JSON.stringify(sample) }] }).catch(console.error)
}
