// Passes a backlog through a repartition topic into windows without a grace period, and fails if a
// record is lost. With BENCH_BEFORE, it also compares the cost with that of another built checkout.
// Usage: [BENCH_BEFORE=DIR] npx tsx bench/backlog/main.ts [--records N] [--partitions N] [--rounds N]
import { execFile } from 'node:child_process'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs, promisify } from 'node:util'
import { systemClock } from '../../base/clock.ts'
import { addressOf } from '../../src/addons/streams/options.ts'
import { connectClient, Producer } from '../../src/client/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { startKafka } from '../../src/testing/index.ts'
import { sendRecords } from '../libraries/workers/send-records.ts'
import { median } from '../method/statistics.ts'

type Result = Record<'counted' | 'seconds' | 'cpuSeconds' | 'megabytes', number>

const APPLICATION = path.resolve('bench', 'backlog', 'application.mjs')
const RUN_TIMEOUT_MS = 600_000

const { values } = parseArgs({
  options: {
    records: { type: 'string', default: '1000000' },
    partitions: { type: 'string', default: '6' },
    rounds: { type: 'string', default: '5' },
  },
})
const records = Number(values.records)
const before = process.env['BENCH_BEFORE']

for (const guarantee of ['at_least_once', 'exactly_once_v2']) {
  const { counted, seconds, megabytes } = await run('.', guarantee, 0)
  console.log(
    `${guarantee}: counted ${counted} of ${records} in ${seconds.toFixed(1)} s, with ${megabytes.toFixed(0)} MB`,
  )
  if (counted !== records) process.exitCode = 1
  if (before !== undefined) await compare(before, guarantee)
}

async function compare(other: string, guarantee: string): Promise<void> {
  console.log(`  the other checkout counted ${(await run(other, guarantee, 0)).counted}`)
  const pairs: [Result, Result][] = []
  for (let round = 0; round < Number(values.rounds); round++) {
    // This grace period covers the whole input, so that both sides count every record.
    pairs.push([await run('.', guarantee, records), await run(other, guarantee, records)])
  }
  for (const name of ['seconds', 'cpuSeconds', 'megabytes'] as const) {
    const ratios = pairs.map(([now, then]) => now[name] / then[name])
    const all = ratios.map((ratio) => ratio.toFixed(2)).join(' ')
    console.log(
      `  ${name}: ${median(ratios).toFixed(2)} times those of the other checkout (${all})`,
    )
  }
}

async function run(
  checkout: string,
  processingGuarantee: string,
  graceMs: number,
): Promise<Result> {
  const topic = 'views'
  const kafka = await startKafka({ topics: { [topic]: Number(values.partitions) } })
  try {
    const { bootstrapServers } = kafka
    await writeBacklog(bootstrapServers, topic)
    const library = pathToFileURL(path.resolve(checkout, 'dist', 'streams.js')).href
    const options = { applicationId: 'backlog', bootstrapServers, processingGuarantee }
    const words = [APPLICATION, JSON.stringify({ library, topic, records, graceMs, options })]
    const { stdout } = await promisify(execFile)(process.execPath, words, {
      timeout: RUN_TIMEOUT_MS,
    })
    return JSON.parse(stdout) as Result
  } finally {
    await kafka.stop()
  }
}

/** Writes one record for each millisecond, with keys that spread them over the partitions. */
async function writeBacklog(address: string, topic: string): Promise<void> {
  const bootstrap = [addressOf(address)]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  const firstMs = Date.now() - records
  await sendRecords(new Producer({ client }), topic, records, (i) => ({
    key: Buffer.from(`visitor-${i % 10_007}`),
    value: Buffer.from(`page-${i % 101} was viewed`),
    timestamp: firstMs + i,
  }))
  await client.close()
}
