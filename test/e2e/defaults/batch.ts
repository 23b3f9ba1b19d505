// Runs cells concurrently, with one process for each client library.
import { sleep } from '../../support/until.ts'
import { Cell, type CellOptions, type Outcome } from './cell.ts'
import { type Client, CLIENTS } from './clients.ts'
import { Host } from './host.ts'
import { admit, watchStalls } from './load.ts'
import { SCENARIOS } from './scenarios.ts'
import type { Target } from './targets.ts'

export interface Job {
  readonly label: string
  readonly scenario: string
  readonly client: Client
  readonly phaseMs: number
  readonly target: Target
  /** Not called if the cell is discarded. */
  readonly onOutcome: (outcome: Outcome, crash: string | undefined) => void
}

/** `restart` restarts the brokers. It is called once all running cells have asked for it. */
export async function runBatch(jobs: readonly Job[], restart?: () => Promise<void>): Promise<void> {
  const hosts = new Map([...new Set(jobs.map((job) => job.client))].map((c) => [c, new Host(c)]))
  await Promise.all([...hosts.values()].map((host) => host.ready()))
  for (const [client, host] of hosts)
    if (CLIENTS[client]()[0] === 'java')
      await warmUp({ ...jobs[0]!, client, host, restartBrokers: () => Promise.resolve() })
  const stalls = watchStalls()
  const scenarios = [...new Set(jobs.map((job) => job.scenario))]
  const admissions = new Map(scenarios.map((scenario) => [scenario, admit()]))
  const waiting: (() => void)[] = []
  let running = jobs.length
  let restarted: Promise<void> | undefined
  const restartTogether = async () => {
    while (waiting.length < running) await sleep(100)
    for (const onStop of waiting) onStop()
    await restart!()
  }
  const restartBrokers = (onStop: () => void) => {
    waiting.push(onStop)
    return (restarted ??= restartTogether())
  }
  const play = async (job: Job) => {
    const cell = new Cell({ ...job, host: hosts.get(job.client)!, restartBrokers })
    await admissions.get(job.scenario)
    const stallsBefore = stalls.count
    try {
      const outcome = await cell.play(SCENARIOS[job.scenario]!.play)
      if (stalls.count > stallsBefore) throw new Error('The driver stalled')
      job.onOutcome(outcome, cell.crash)
    } catch (error) {
      console.log(`discarded ${job.label}: ${(error as Error).message}`)
    }
    running--
    return cell
  }
  const cells = await Promise.all(jobs.map(play))
  stalls.stop()
  await Promise.all([...hosts.values()].map((host) => host.kill()))
  for (const cell of cells) cell.wire.close()
}

/** Runs one consumer, so that a JVM loads its classes before any timing matters. */
async function warmUp(options: CellOptions): Promise<void> {
  const cell = new Cell(options)
  await cell.play(async () => {
    await cell.topic.create()
    cell.topic.feed()
    cell.run()
    return { started: await cell.reaches(() => cell.records.length > 0) }
  })
  void options.host.process.ended.then(() => cell.wire.close())
}
