// Runs a client as a child process that prints one JSON event per line, and collects the events.
import { reached } from '../../support/until.ts'
import { LineProcess } from './line-process.ts'
import type { Judge } from './trial.ts'

export interface ChildEvent {
  readonly event: string
  readonly [member: string]: unknown
}

export class Child {
  readonly name: string
  readonly events: ChildEvent[] = []
  /** Resolves with the exit code, or with null after a signal. */
  readonly ended: Promise<number | null>
  readonly #process: LineProcess

  /** Starts the process. It is killed when the trial ends, if it is still running. */
  constructor(trial: Pick<Judge, 'after'>, name: string, command: string, args: readonly string[]) {
    this.name = name
    this.#process = new LineProcess(command, args, (line) => this.#event(line))
    this.ended = this.#process.ended
    trial.after(() => this.kill())
  }

  of(event: string): ChildEvent[] {
    return this.events.filter((one) => one.event === event)
  }

  /** Resolves with the first event of this type, even if it arrived before the call. */
  async first(event: string, timeoutMs = 30_000): Promise<ChildEvent> {
    const find = () => this.events.find((one) => one.event === event)
    await reached(timeoutMs, () => find() !== undefined || this.hasEnded())
    const found = find()
    if (found === undefined) throw new Error(`no ${event} from ${this.name}:\n${this.complaints()}`)
    return found
  }

  hasEnded(): boolean {
    return this.#process.hasEnded()
  }

  say(line: string): void {
    this.#process.say(line)
  }

  async signal(signal: 'SIGTERM' | 'SIGINT'): Promise<number | null> {
    this.#process.signal(signal)
    return this.ended
  }

  pause(): void {
    this.#process.signal('SIGSTOP')
  }

  resume(): void {
    this.#process.signal('SIGCONT')
  }

  async kill(): Promise<void> {
    this.#process.signal('SIGKILL')
    await this.ended
  }

  complaints(): string {
    return this.#process.complaints()
  }

  #event(line: string): void {
    try {
      this.events.push(JSON.parse(line) as ChildEvent)
    } catch {
      this.#process.complain(`${line}\n`)
    }
  }
}
