// Executes the page's commands for a run, one at a time, and reports the resulting events.
import { StartFailure } from '../../../../base/start-failure.ts'
import type { LabEvent } from '../events.ts'
import { Lab } from '../lab.ts'
import { playSteps } from '../script.ts'
import type { SimulatedRun } from '../simulated-run.ts'
import type { Change, Message } from '../tables.ts'
import type { WorkerEvent, WorkerCommand, WorkerReport } from '../worker-protocol.ts'

/** During a long command, the events so far are reported after this many real milliseconds. */
const REPORT_MS = 30
const MAX_STEPS = 2000

export class RunExecutor {
  readonly #post: (report: WorkerReport) => void
  /** The current run: an interactive lab or a read-only simulation. */
  #run: Lab | SimulatedRun | undefined
  #lastCommand: Promise<void> = Promise.resolve()
  #unreported: WorkerEvent[] = []
  #lastEvent = 0
  #reportedAt = 0

  constructor(post: (report: WorkerReport) => void) {
    this.#post = post
  }

  /** Resolves when the command has finished. A failure is reported instead of thrown. */
  receive(command: WorkerCommand): Promise<void> {
    this.#lastCommand = this.#lastCommand
      .then(() => this.#execute(command))
      .catch((error: unknown) => this.#post({ kind: 'failed', why: describeFailure(error) }))
    return this.#lastCommand
  }

  async #execute(order: WorkerCommand): Promise<void> {
    this.#reportedAt = performance.now()
    if (order.kind === 'open') return this.#open(order)
    const run = this.#run
    if (run === undefined) throw new Error('The worker received a command before a run was opened')
    if (order.kind === 'play') return this.#playTo(run, order.to)
    if (order.kind === 'step') {
      for (let steps = 0; steps < MAX_STEPS; steps++) {
        const event = await run.step()
        this.#add(event)
        if (event.changes.some(isOfInterest)) break
      }
    } else if (order.kind === 'decode') {
      const content = run instanceof Lab ? run.decode(order.message) : undefined
      return this.#post({ kind: 'decoded', message: order.message, content })
    } else if (run instanceof Lab) this.#add(await run.act(order.act))
    this.#report(run.now, true)
  }

  async #open(order: Extract<WorkerCommand, { readonly kind: 'open' }>): Promise<void> {
    const { setup, acts, steps, until, lastEvent } = order
    if (setup.simulation !== undefined) {
      // Lessons do not need the simulation's clients, faults and checks.
      const simulated = await import('../simulated-run.ts')
      this.#run = await simulated.SimulatedRun.start(setup.simulation)
      this.#add(this.#run.begin())
    } else {
      const lab = await Lab.start(setup)
      const add = (event: LabEvent): void => this.#add(event)
      this.#run = lab
      add(lab.begin())
      // Report the initial state before the replay starts.
      this.#report(lab.now, false)
      for (const done of acts) await lab.repeat(done, add)
      await playSteps(lab, steps, add)
    }
    await this.#playTo(this.#run, until, lastEvent)
  }

  async #playTo(run: Lab | SimulatedRun, time: number, lastEvent = Infinity): Promise<void> {
    while (run.nextAt <= time && this.#lastEvent < lastEvent) this.#add(await run.step())
    run.passTo(time)
    this.#report(run.now, true)
  }

  #add(event: LabEvent): void {
    const changes = event.changes.map(({ table, key, after }) => ({ table, key, after }))
    this.#unreported.push({ ...event, changes })
    this.#lastEvent = event.number
    if (performance.now() - this.#reportedAt > REPORT_MS) this.#report(event.at, false)
  }

  #report(now: number, isDone: boolean): void {
    this.#reportedAt = performance.now()
    this.#post({ kind: 'played', events: this.#unreported, now, isDone })
    this.#unreported = []
  }
}

function describeFailure(error: unknown): string {
  // A wrong setting in a lesson is not a bug, so its stack trace would only confuse.
  if (error instanceof StartFailure) return error.message
  return error instanceof Error ? String(error.stack) : String(error)
}

function isOfInterest({ table, before, after }: Change): boolean {
  if (table !== 'messages') return true
  const message = (after ?? before) as Message
  return !message.isRoutine && !message.isQuorum
}
