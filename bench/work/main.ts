// Implements `npm run bench -- --work`, which counts the broker's work for fixed inputs and
// compares it with the last release. Unlike timings, counts do not need an idle machine.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../base/clock.ts'
import { connectClient } from '../../src/client/index.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { stablePort } from '../../test/support/port.ts'
import { runProgram } from '../../test/support/program.ts'
import { createTopics } from '../../src/client/admin/topics.ts'
import { allCalls, type Counts, dearer, perStep, type Work } from './counts.ts'
import { type Input, INPUTS, KEYED_INPUT } from './inputs.ts'
import { startTraced } from './traced.ts'

const RELEASED = path.join(import.meta.dirname, 'released.json')

/** With `isKept`, saves the counts of this checkout as the new release baseline. */
export async function compareWork(print: (line: string) => void, isKept = false): Promise<Counts> {
  const other = process.env['BENCH_BEFORE']
  const before =
    other === undefined
      ? (JSON.parse(readFileSync(RELEASED, 'utf8')) as Counts)
      : await countWork(other, () => undefined)
  print(`\nwork of one step; in brackets ${before.commit} on ${before.node}`)
  print(`${'input'.padEnd(14)}${'system calls'.padStart(20)}${'bytes allocated'.padStart(28)}`)
  const now = await countWork('.', (name, work) => {
    const was = before.work[name]
    const calls = `${allCalls(work)} (${was === undefined ? '-' : allCalls(was)})`
    const bytes = `${work.bytes} (${was?.bytes ?? '-'})`
    print(`${name.padEnd(14)}${calls.padStart(20)}${bytes.padStart(28)}`)
  })
  if (now.node === before.node) for (const line of dearer(before, now)) print(`slow   ${line}`)
  else print(`Not judged: this is ${now.node}. BENCH_BEFORE=CHECKOUT counts a release anew.`)
  if (isKept) writeFileSync(RELEASED, `${JSON.stringify(now, null, 2)}\n`)
  return now
}

/**
 * Counts the work with findings off and on. Both brokers have a console, because findings are
 * detected only if something can show them.
 */
export async function compareFindingsWork(print: (line: string) => void): Promise<Counts> {
  const setup = async (isOn: boolean): Promise<Setup> => ({
    flags: ['--console-port', String(await stablePort()), '--set', `samsa.findings.enable=${isOn}`],
    inputs: [...INPUTS, KEYED_INPUT],
    // The detectors skip most of their work for the default client ID of Samsa's own tools.
    clientId: 'bench',
  })
  const off = await countWork('.', () => undefined, await setup(false))
  print('\nbytes allocated in one step')
  print(`${'input'.padEnd(14)}${'findings off'.padStart(14)}${'findings on'.padStart(14)}`)
  const printRow = (name: string, { bytes }: Work): void => {
    const before = off.work[name]!.bytes
    const percent = `${((100 * bytes) / before - 100).toFixed(1)} %`.padStart(10)
    print(`${name.padEnd(14)}${String(before).padStart(14)}${String(bytes).padStart(14)}${percent}`)
  }
  const on = await countWork('.', printRow, await setup(true))
  for (const line of dearer({ ...off, commit: 'findings off' }, on)) print(`slow   ${line}`)
  return on
}

interface Setup {
  readonly flags: readonly string[]
  readonly inputs: readonly Input[]
  readonly clientId: string
}

async function countWork(
  checkout: string,
  counted: (name: string, work: Work) => void,
  { flags, inputs, clientId }: Setup = { flags: [], inputs: INPUTS, clientId: 'samsa' },
): Promise<Counts> {
  const work: Record<string, Work> = {}
  const broker = await startTraced(checkout, flags)
  try {
    counted('start', (work['start'] = perStep(await broker.done(), 1)))
    const bootstrap = [{ host: '127.0.0.1', port: broker.port }]
    const client = await connectClient({
      network: tcpNetwork(),
      clock: systemClock(),
      bootstrap,
      clientId,
    })
    for (const input of inputs) {
      const { name, times, partitions = 1 } = input
      await createTopics(client, [{ name, numPartitions: partitions }])
      const step = await input.prepare(client, name)
      const round = async (): Promise<Work> => {
        for (let i = 0; i < times; i++) await step()
        return broker.done()
      }
      await round()
      counted(name, (work[name] = perStep(await round(), times)))
    }
    await client.close()
  } finally {
    await broker.end()
  }
  const commit = runProgram('git', ['-C', checkout, 'rev-parse', '--short', 'HEAD']).trim()
  return { commit, node: `Node ${process.versions.node.split('.')[0]} ${process.arch}`, work }
}
