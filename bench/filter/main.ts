// Compares `samsa consume --filter` with `kcat | jq` on a million JSON records, and checks that its
// memory is level at ten times the records. Requires sh, kcat, jq and a build. Usage:
// `npx tsx bench/filter/main.ts [ROUNDS]`.
import assert from 'node:assert/strict'
import { appendFileSync } from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../test/support/program.ts'
import { report, reportMemory, startCommandBroker, timeProgram } from '../method/commands.ts'
import { median } from '../method/statistics.ts'

const ROUNDS = Number(process.argv[2] ?? 5)
const [RECORDS, RECORDS_PER_WRITE] = [1_000_000, 100_000]
const MAX_TIME_RATIO = 0.5
const EXPRESSION = ['--filter', 'value.amount > 989']

const { home, servers, samsa, stop } = await startCommandBroker()
const consume = (words: string[]) => samsa(['consume', 'orders', '--from-beginning', ...words])
try {
  const file = writeOrders()
  const load = () =>
    runProgram('kcat', ['-b', servers, '-P', '-t', 'orders', '-p', '0', '-l', file])
  load()
  await compareWithJq()
  const small = await consume(EXPRESSION)
  for (let i = 1; i < 10; i++) load()
  const large = await consume(EXPRESSION)
  assert.ok(large.output === small.output.repeat(10), 'ten times the records match')
  reportMemory('filter', [small, large])
} finally {
  await stop()
}

/** One order in a hundred has an amount above 989, and exactly those are flagged. */
function writeOrders(): string {
  const file = path.join(home, 'orders.jsonl')
  const line = (id: number): string => {
    const amount = (id * 7) % 1000
    const customer = { name: `Customer ${id % 9973}`, city: 'Lisbon' }
    const items = [{ sku: `A-${id % 500}`, quantity: 1 + (id % 3) }]
    const status = amount > 989 ? 'flagged' : 'paid'
    return `${JSON.stringify({ id, amount, status, customer, items })}\n`
  }
  for (let from = 0; from < RECORDS; from += RECORDS_PER_WRITE) {
    appendFileSync(
      file,
      Array.from({ length: RECORDS_PER_WRITE }, (_, i) => line(from + i)).join(''),
    )
  }
  return file
}

async function compareWithJq(): Promise<void> {
  // By default, kcat pauses for up to a second whenever its queue is full.
  const queue = `-X queued.min.messages=${10 * RECORDS} -X queued.max.messages.kbytes=1000000`
  const kcat = `kcat -b ${servers} -C -t orders -e -q -X fetch.wait.max.ms=10 ${queue}`
  const cases = [
    { name: 'an expression', words: EXPRESSION },
    { name: 'a text', words: ['--filter', 'flagged'] },
    { name: 'printing all records', words: [] },
  ].map((one) => ({ ...one, ratios: [] as number[] }))
  for (let round = 1; round <= ROUNDS; round++) {
    const peer = await timeProgram('sh', ['-c', `${kcat} | jq -c 'select(.amount > 989)'`])
    assert.equal(peer.output.split('\n').length - 1, RECORDS / 100)
    console.error(`Round ${round} of ${ROUNDS}: kcat | jq took ${peer.seconds.toFixed(1)} s`)
    for (const { words, ratios } of cases) {
      const { output, seconds } = await consume(words)
      if (words.length > 0) assert.ok(output === peer.output, 'both print the same records')
      else assert.equal(output.split('\n').length - 1, RECORDS)
      ratios.push(seconds / peer.seconds)
    }
  }
  for (const { name, ratios } of cases) {
    report(`${name}, time compared with kcat | jq`, median(ratios), MAX_TIME_RATIO)
  }
}
