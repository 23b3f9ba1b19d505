// Turns the problems that a node reports into lines for the launcher's terminal.
import type { LauncherMessage, READY, ReportedFailure } from '../process/launcher-channel.ts'
import type { CommandContext } from '../shared/context.ts'
import { notice } from '../shared/notice.ts'

const MAX_REPEATED_WARNINGS = 3

export class NodeReport {
  readonly #context: CommandContext
  readonly #id: number
  readonly #log: string
  /** The first warnings of a node that is not ready yet. */
  readonly #obstacles = new Set<string>()
  #shownObstacles = 0
  #lossCount = 0
  #error: string | undefined
  #failure: ReportedFailure | undefined

  constructor(context: CommandContext, id: number, log: string) {
    this.#context = context
    this.#id = id
    this.#log = log
  }

  /** Returns false if the message is not about a problem. */
  take(message: Exclude<LauncherMessage, typeof READY>): boolean {
    if ('recordsLost' in message) this.#repeat(message.recordsLost)
    else if ('error' in message) this.#error = message.error
    else if ('failure' in message) this.#failure = message.failure
    else if (!('obstacle' in message)) return false
    else if (this.#obstacles.size < MAX_REPEATED_WARNINGS) this.#obstacles.add(message.obstacle)
    return true
  }

  ready(): void {
    this.#obstacles.clear()
  }

  /** Prints the new warnings of a node that is slow to start, such as a TLS failure. */
  explainDelay(): void {
    const causes = [...this.#obstacles].slice(this.#shownObstacles)
    if (causes.length === 0) return
    this.#shownObstacles = this.#obstacles.size
    const lines = causes.map((cause) => `samsa: Node ${this.#id} is not ready yet: ${cause}\n`)
    this.#context.error(`${lines.join('')}See ${this.#log}.\n`)
  }

  exitReason(): string {
    const log = this.#log
    if (this.#failure === undefined)
      return `${this.#error === undefined ? '' : `${this.#error}; `}see ${log}.`
    const { message, takenPort } = this.#failure
    // Replace the node's own advice, which suggests changing only its own port.
    if (takenPort !== undefined) {
      const { port, holder = 'the process that is using it' } = takenPort
      return `Port ${port} is taken. Stop ${holder}, or start the cluster with another --port.`
    }
    if (this.#obstacles.size === 0) return message
    const warnings = Array.from(this.#obstacles, (text) => `Earlier warning: ${text}\n`)
    return `${message}\n${warnings.join('')}See ${log}.`
  }

  #repeat(warning: string): void {
    const { error } = this.#context
    const count = ++this.#lossCount
    if (count <= MAX_REPEATED_WARNINGS) error(notice(`Node ${this.#id}: ${warning}`))
    if (count === MAX_REPEATED_WARNINGS + 1) error(notice(`${this.#log} has more such warnings.`))
  }
}
