// The command that main.ts gives to `samsa run`. It writes its measurements to results.json.
import assert from 'node:assert/strict'
import { execFileSync, fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { KafkaContainer } from '@testcontainers/kafka'
import { GenericContainer, Network } from 'testcontainers'

const RECORD_BYTES = 500_000
const RECORDS = 200
const STEPS = 10

assert.ok(process.env.DIRECT_HOST, 'Run this program through main.ts.')
const starts = await measureStarts(Number(process.argv[2]))
writeFileSync('results.json', JSON.stringify({ starts, relay: await measureRelay() }))

async function measureStarts(runs) {
  const sides = [process.env.DIRECT_HOST, process.env.DOCKER_HOST].map((DOCKER_HOST) => {
    const env = { ...process.env, DOCKER_HOST, TESTCONTAINERS_RYUK_DISABLED: 'true' }
    const child = fork('start-redis.mjs', { env }).on('exit', (code) => assert.ok(!code))
    return { child, times: [] }
  })
  // The order alternates, and round 0 is a warm-up.
  for (let round = 0; round <= runs; round++) {
    for (const { child, times } of round % 2 === 0 ? sides : sides.toReversed()) {
      child.send('start')
      const [ms] = await once(child, 'message')
      if (round > 0) times.push(ms)
    }
  }
  for (const { child } of sides) child.kill()
  return { direct: sides[0].times, forwarded: sides[1].times }
}

/**
 * The broker stores records in memory, which would hide the tunnel's use of it. Each step therefore
 * reads the same 100 MB, while it sends 100 MB to a topic that rejects them as too large.
 */
async function measureRelay() {
  const network = await new Network().start()
  const kafka = await new KafkaContainer('confluentinc/cp-kafka:7.9.0')
    .withKraft()
    .withNetwork(network)
    .withNetworkAliases('kafka')
    .start()
  const tool = 'kafka-topics --bootstrap-server kafka:9092'
  await kafka.exec(`${tool} --create --topic sink --config max.message.bytes=100`)
  const client = await new GenericContainer('edenhill/kcat:1.7.1')
    .withEntrypoint(['sleep', '3600'])
    .withCopyContentToContainer([{ content: randomBytes(RECORD_BYTES), target: '/record' }])
    .withNetwork(network)
    .start()
  const kcat = async (words) =>
    (await client.exec(['sh', '-c', `kcat -b kafka:9092 -m 60 ${words}`])).stdout
  const records = '/record '.repeat(RECORDS)
  await kcat(`-P -t stored ${records}`)
  const relay = Number(
    execFileSync('podman', ['ps', '--filter=label=samsa.relay', '--format={{.Pid}}']),
  )
  const rows = []
  const start = performance.now()
  for (let step = 1; step <= STEPS; step++) {
    const counts = await Promise.all([
      kcat(`-C -t stored -c ${RECORDS} -X check.crcs=true -f '%S\\n' | grep -cx ${RECORD_BYTES}`),
      kcat(`-P -t sink ${records} 2>&1 | grep -c 'Delivery failed.*too large'`),
    ])
    assert.deepEqual(counts.map(Number), [RECORDS, RECORDS])
    rows.push({
      megabytes: (step * RECORDS * RECORD_BYTES) / 1e6,
      seconds: (performance.now() - start) / 1000,
      samsaMiB: peakMiB(process.ppid),
      relayMiB: peakMiB(relay),
    })
  }
  return rows
}

function peakMiB(pid) {
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024
}
