// Limits the time for which `samsa run` holds a connection while lsof looks for its test worker,
// and reports each problem once. One instance serves all rounds of a run.
//
// The limit is 4 seconds at first, and then 15. Shared workers are reported without failing
// --strict. lsof and ps are taken from /usr/sbin and /bin. Other commands and the fixture do not
// report a failed search.
import type { Connection, Program, Programs } from '../../platform/programs.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { notice } from '../shared/notice.ts'

const SLOW_MS = 2000
/** A connection can wait for two searches, and librdkafka gives up after 10 s. */
const FIRST_TIMEOUT_MS = 4000
/** After a search has worked, giving up would separate running workers from their brokers. */
const LATER_TIMEOUT_MS = 15_000
const USE_SHARED = "use 'samsa run --shared', and run the tests in one worker if they interfere"

export class WorkerSearch implements Programs {
  readonly #programs: Programs
  readonly #context: CommandContext
  /** Has one function for each held connection, which ends its wait. */
  readonly #waiting = new Set<() => void>()
  readonly #reported = new Set<string>()
  #state: 'untried' | 'working' | 'abandoned' = 'untried'

  constructor(programs: Programs, context: CommandContext) {
    this.#programs = programs
    this.#context = context
  }

  async behind(connection: Connection): Promise<readonly Program[]> {
    if (this.#programs.usesLsof !== true) return this.#programs.behind(connection)
    const { clock } = this.#context
    const startedAt = clock.monotonic()
    const found = this.#state === 'abandoned' ? [] : await this.#search(connection, startedAt)
    if (this.#state !== 'abandoned' && clock.monotonic() - startedAt > SLOW_MS) {
      this.#report(
        `A connection has waited over ${SLOW_MS / 1000} s for lsof to find its test worker. To ` +
          `skip this search, ${USE_SHARED}.`,
      )
    }
    return found
  }

  isRunning(program: Program): Promise<boolean> {
    return this.#programs.isRunning(program)
  }

  /** Ends the current waits without a result. Call it when the command has exited. */
  release(): void {
    for (const release of this.#waiting) release()
  }

  async #search(connection: Connection, startedAt: number): Promise<readonly Program[]> {
    const alarms = [FIRST_TIMEOUT_MS, LATER_TIMEOUT_MS].map((ms) =>
      this.#context.clock.at(startedAt + ms, () => {
        if (this.#state !== (ms === FIRST_TIMEOUT_MS ? 'untried' : 'working')) return
        this.#state = 'abandoned'
        this.#reportSharing(`lsof has not finished after ${ms / 1000} s`, 'To skip this wait,')
        this.release()
      }),
    )
    const { promise: released, resolve: release } = Promise.withResolvers<void>()
    this.#waiting.add(release)
    try {
      const found = await Promise.race([
        this.#programs.behind(connection),
        released.then(() => undefined),
      ])
      if (found !== undefined && this.#state === 'untried') this.#state = 'working'
      return found ?? []
    } catch (error) {
      const remedy =
        'Check that the PATH has /usr/sbin and /bin, and that no sandbox denies the tool. Or'
      this.#reportSharing((error as Error).message, remedy)
      return []
    } finally {
      this.#waiting.delete(release)
      for (const alarm of alarms) alarm.cancel()
    }
  }

  #reportSharing(cause: string, remedy: string): void {
    this.#report(
      `${cause}, so Samsa cannot tell parallel test workers apart, and they share one broker. ` +
        `${remedy} ${USE_SHARED}.`,
    )
  }

  #report(message: string): void {
    if (this.#reported.has(message)) return
    this.#reported.add(message)
    this.#context.error(notice(withProgramName(message, this.#context.program)))
  }
}
