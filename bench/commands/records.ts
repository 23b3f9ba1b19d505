// Compares the CPU time of `samsa produce` and `samsa consume` with kcat's, for small records and
// for records with many headers. Requires Linux, kcat and a build. Usage:
// `npx tsx bench/commands/records.ts [--records N] [--rounds N] [--checkout DIR]`.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { runProgram } from '../../test/support/program.ts'
import { mediansInTurns, report, startCommandBroker, timeProgram } from '../method/commands.ts'

const { values: options } = parseArgs({
  options: {
    records: { type: 'string', default: '2000000' },
    rounds: { type: 'string', default: '5' },
    checkout: { type: 'string', default: '.' },
  },
})
const RECORDS = Number(options.records)
const ROUNDS = Number(options.rounds)
const HEADERS = 1000
/** Medians within a tenth of each other are a tie. */
const TIE = 1.1
/** By default, kcat pauses for up to a second whenever its queue is full. */
const KCAT_QUEUE = [`queued.min.messages=${RECORDS}`, 'queued.max.messages.kbytes=1000000']

const { home, servers, samsa, stop } = await startCommandBroker(options.checkout)
// On two cores, kcat's threads contend for its queue, which triples its CPU time for consuming.
runProgram('taskset', ['--cpu-list', '--pid', '0', `${process.pid}`])
const kcat = (words: readonly string[]) => timeProgram('kcat', ['-b', servers, ...words])
const readWithKcat = (topic: string, ...words: string[]) =>
  kcat(['-C', '-t', topic, '-e', '-q', ...KCAT_QUEUE.flatMap((one) => ['-X', one]), ...words])
const readWithSamsa = (topic: string, ...words: string[]) =>
  samsa(['consume', topic, '--from-beginning', ...words])
try {
  await compareShape('numbers', (id) => `${id}`)
  await compareShape('orders', (id) =>
    JSON.stringify({ id, customer: `Customer ${id % 9973}`, amount: (id * 7) % 1000 }),
  )
  await compareHeaders()
} finally {
  await stop()
}

async function compareShape(shape: string, lineOf: (id: number) => string): Promise<void> {
  const text = Array.from({ length: RECORDS }, (_, id) => `${lineOf(id)}\n`).join('')
  const file = path.join(home, shape)
  writeFileSync(file, text)
  await compare(`produce, ${shape}`, {
    samsa: async (round) => (await samsa(['produce', `${shape}-${round}`], file)).cpuSeconds,
    kcat: async (round) =>
      (await kcat(['-P', '-t', `${shape}-kcat-${round}`, '-l', file])).cpuSeconds,
  })
  // Reading both topics checks what each program has produced.
  const isSame = (output: string): boolean => output === text
  await checked(readWithKcat(`${shape}-0`), isSame)
  const topic = `${shape}-kcat-0`
  await compare(`consume, ${shape}`, {
    samsa: () => checked(readWithSamsa(topic), isSame),
    kcat: () => checked(readWithKcat(topic), isSame),
  })
  const endsWithLast = (output: string): boolean =>
    output.slice(-500).includes(`"offset":${RECORDS - 1},`)
  await compare(`consume --json, ${shape}`, {
    samsa: () => checked(readWithSamsa(topic, '--json'), endsWithLast),
    kcat: () => checked(readWithKcat(topic, '-J'), endsWithLast),
  })
}

/** The topic without headers has their bytes in its keys, which are not printed either. */
async function compareHeaders(): Promise<void> {
  const count = RECORDS / 100
  const pairs = Array.from({ length: HEADERS }, (_, i) => `name-${i}=value-${i}`)
  // Each header has two lengths of one byte, and no equals sign.
  const key = 'k'.repeat(pairs.reduce((sum, pair) => sum + pair.length + 1, 0))
  const text = 'value\n'.repeat(count)
  const file = path.join(home, 'values')
  writeFileSync(file, text)
  await kcat(['-P', '-t', 'headers', ...pairs.flatMap((pair) => ['-H', pair]), '-l', file])
  await kcat(['-P', '-t', 'keys', '-k', key, '-l', file])
  const isSame = (output: string): boolean => output === text
  await compare(`consume, ${HEADERS} headers`, {
    samsa: () => checked(readWithSamsa('headers'), isSame),
    'no headers': () => checked(readWithSamsa('keys'), isSame),
  })
}

async function checked(
  running: Promise<{ output: string; cpuSeconds: number }>,
  isRight: (output: string) => boolean,
): Promise<number> {
  const { output, cpuSeconds } = await running
  assert.ok(isRight(output), `Unexpected output: ${output.slice(-200)}`)
  return cpuSeconds
}

async function compare(
  job: string,
  sides: Record<string, (round: number) => Promise<number>>,
): Promise<void> {
  const { samsa: own, ...peers } = await mediansInTurns(sides, ROUNDS)
  for (const [peer, seconds] of Object.entries(peers))
    report(`${job}: ${own!.toFixed(2)} s, ${peer} ${seconds.toFixed(2)} s`, own! / seconds, TIE)
}
