// Compares the CPU time of `samsa produce` and `samsa consume` with that of Confluent's serializers
// for Python and JavaScript, including each program's start. Requires Linux, Python and a build.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { npmPackages, python } from '../../test/e2e/schema-registry/serializers.ts'
import { stablePort } from '../../test/support/port.ts'
import { mediansInTurns, report, startCommandBroker, timeProgram } from '../method/commands.ts'
import { type Format, FORMATS, schemaOf, type Shape, SHAPES } from './shapes.ts'

const SIDES = ['samsa', 'python', 'javascript'] as const
/** The first round only fills the caches of files and of compiled code. */
const WARM_UP_RECORDS = 100
/** From this size on, the start counts little, and the goal is a third instead of 0.6. */
const MANY_RECORDS = 200_000

type Side = (typeof SIDES)[number]

interface Stage {
  readonly home: string
  readonly servers: string
  readonly url: string
  readonly records: number
  readonly rounds: number
  readonly programs: Readonly<Record<Exclude<Side, 'samsa'>, readonly string[]>>
}

interface Job {
  readonly action: 'produce' | 'consume'
  readonly format: Format
  readonly topic: string
  readonly count: number
}

export async function compareSerializers(args: string[]): Promise<void> {
  const { values: options } = parseArgs({
    args,
    options: {
      serializers: { type: 'boolean' },
      records: { type: 'string', default: '20000' },
      rounds: { type: 'string', default: '3' },
    },
  })
  const programs = {
    python: [python(), 'bench/serializers/peer.py'],
    javascript: [process.execPath, 'bench/serializers/peer.mjs', npmPackages()],
  }
  const port = await stablePort()
  const { home, servers, stop } = await startCommandBroker('.', [
    '--schema-registry-port',
    `${port}`,
  ])
  const sizes = { records: Number(options.records), rounds: Number(options.rounds) }
  const stage = { home, servers, url: `http://127.0.0.1:${port}`, programs, ...sizes }
  try {
    for (const shape of SHAPES) for (const format of FORMATS) await compare(stage, shape, format)
  } finally {
    await stop()
  }
}

async function compare(stage: Stage, shape: Shape, format: Format): Promise<void> {
  const lines = Array.from({ length: stage.records }, (_, i) => JSON.stringify(shape.record(i)))
  const input = path.join(stage.home, 'input.jsonl')
  const jobOf = (action: Job['action'], writer: Side, round: number): Job => ({
    action,
    format,
    topic: `${shape.name}-${format}-${writer}-${round}`,
    count: round === 0 ? Math.min(WARM_UP_RECORDS, lines.length) : lines.length,
  })
  const consume = async (side: Side, job: Job): Promise<number> => {
    const { output, cpuSeconds } = await run(stage, side, job)
    const printed = output.trimEnd().split('\n')
    assert.equal(printed.length, job.count, `${side} read ${job.topic}: ${output.slice(0, 500)}`)
    for (const [i, line] of printed.entries())
      if (line !== lines[i]) assert.deepEqual(JSON.parse(line), shape.record(i))
    return cpuSeconds
  }
  await measure(stage, `produce, ${shape.name} ${format}`, async (side, round) => {
    const job = jobOf('produce', side, round)
    writeFileSync(input, `${lines.slice(0, job.count).join('\n')}\n`)
    await prepare(stage, job, schemaOf(shape, format))
    const { cpuSeconds } = await run(stage, side, job, input)
    await consume('samsa', { ...job, action: 'consume' })
    return cpuSeconds
  })
  // All sides read the same bytes.
  await measure(stage, `consume, ${shape.name} ${format}`, (side, round) =>
    consume(side, jobOf('consume', 'samsa', round)),
  )
}

async function measure(
  { records, rounds }: Stage,
  name: string,
  time: (side: Side, round: number) => Promise<number>,
): Promise<void> {
  const sides = SIDES.map((side) => [side, (round: number) => time(side, round)] as const)
  const { samsa, ...peers } = await mediansInTurns(Object.fromEntries(sides), rounds)
  const others = Object.entries(peers).map(([side, seconds]) => `${side} ${seconds.toFixed(2)} s`)
  report(
    `${name}: ${samsa!.toFixed(2)} s, ${others.join(', ')}`.padEnd(72),
    samsa! / Math.min(...Object.values(peers)),
    records < MANY_RECORDS ? 0.6 : 0.33,
  )
}

/** Creates the topic and its subject. A descriptor file replaces the peers' generated code. */
async function prepare(stage: Stage, { topic, format }: Job, schema: string): Promise<void> {
  const create = ['bin/samsa', 'topics', 'create', topic, '--partitions', '1', '-b', stage.servers]
  const created = await timeProgram(process.execPath, create)
  assert.equal(created.exitCode, 0, created.output)
  const versions = `${stage.url}/subjects/${topic}-value/versions`
  const registered = await fetch(versions, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schemaType: format, schema }),
  })
  assert.ok(registered.ok, await registered.text())
  if (format !== 'PROTOBUF') return
  const response = await fetch(`${versions}/latest?format=serialized`)
  const { schema: descriptor } = (await response.json()) as { schema: string }
  writeFileSync(path.join(stage.home, 'descriptor'), descriptor, 'base64')
}

async function run({ home, servers, url, programs }: Stage, side: Side, job: Job, input?: string) {
  const from = job.action === 'consume' ? ['--from-beginning'] : []
  const task = JSON.stringify({ ...job, servers, url, descriptor: path.join(home, 'descriptor') })
  const own = ['bin/samsa', job.action, job.topic, ...from, '-b', servers, '--schema-registry', url]
  const [program, ...words] =
    side === 'samsa' ? [process.execPath, ...own] : [...programs[side], task]
  const result = await timeProgram(program, words, input)
  assert.equal(result.exitCode, 0, `${side} failed: ${result.output.slice(-2000)}`)
  return result
}
