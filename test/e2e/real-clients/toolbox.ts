// Runs Apache Kafka's command line tools in one long-lived JVM, to avoid starting a JVM for each
// command.
import path from 'node:path'
import { until } from '../../support/until.ts'
import { Child } from './child.ts'
import type { Judge } from './trial.ts'

export interface ToolResult {
  readonly code: number
  readonly out: string
  readonly err: string
}

export const JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xshare:auto', '-Xmx256m']

export class Toolbox {
  readonly #jvm: Child
  #ran = 0

  constructor(judge: Pick<Judge, 'after'>, libs: string) {
    const program = path.resolve('test/e2e/real-clients/java/Tools.java')
    this.#jvm = new Child(judge, libs, 'java', [...JVM, '-cp', path.join(libs, '*'), program])
  }

  /** Returns the JVM's exit code, or null if it is running or was killed. */
  async exitCode(): Promise<number | null> {
    return this.#jvm.hasEnded() ? this.#jvm.ended : null
  }

  /** Runs a tool to completion, with `input` as its standard input. */
  async run(className: string, args: readonly string[], input = ''): Promise<ToolResult> {
    const fields = [input, className, ...args].map((text) => Buffer.from(text).toString('base64'))
    this.#jvm.say(fields.join(' '))
    const number = this.#ran++
    const name = `${className} ${args.join(' ')}`
    await until(name, 90_000, () => {
      if (this.#jvm.hasEnded()) throw new Error(`the JVM ended: ${this.#jvm.complaints()}`)
      return this.#jvm.of('ended').length > number
    })
    const { code, out, err } = this.#jvm.of('ended')[number]!
    return { code: code as number, out: text(out), err: text(err) }
  }
}

function text(base64: unknown): string {
  return Buffer.from(base64 as string, 'base64').toString('utf8')
}
