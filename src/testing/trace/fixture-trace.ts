// The trace of a fixture. It starts the recorder, adds the test's own actions, and writes pages.
import path from 'node:path'
import { isError } from '../../../base/built-in-types.ts'
import { keepProcessAlive } from '../../../base/clock.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { clipped, durationText, type EventFields } from '../../addons/trace/events.ts'
import type { TraceEvent } from '../../addons/trace/events.ts'
import { usageFailure } from '../../config/start-failure.ts'
import { checkFields, checkText, rejectValue } from '../setup/arguments.ts'
import { PasswordMask } from './password-mask.ts'
import type { Started } from '../brokers/started.ts'
import { withoutDiagnostics } from '../waits/timeout-report.ts'
import { WaitTimeout } from '../waits/waits.ts'
import { TraceRecorder } from './recorder.ts'
import { RequestTracer } from './request-tracer.ts'
import { decodeWithSchemas } from './schema-decoding.ts'
import { TraceSpool } from './spool.ts'
import type { SaveTraceOptions, Trace } from './trace.ts'

export const DEFAULT_TRACE_FOLDER = 'samsa-traces'

export class FixtureTrace implements Trace {
  /** Whether a test runner's hook saves the trace of a failed test. Otherwise a timeout does. */
  isSavedByRunner = false
  readonly #running: () => Started
  #spool: TraceSpool | undefined

  constructor(running: () => Started) {
    this.#running = running
  }

  /** Starts recording if an option or `samsa run --trace` asks for it. */
  fixtureStarted(): void {
    const { trace = false, instruments } = this.#running()
    const { standing } = instruments.traffic.hazards
    if (trace !== false) this.start()
    if (standing?.traceFolder === undefined) return
    const [clock, { registry }] = [instruments.machineClock, this.#running()]
    const decode = (events: readonly TraceEvent[]) => decodeWithSchemas(events, registry, clock)
    const host = { fs: nodeFileSystem(), clock, decode }
    const spool = (this.#spool = new TraceSpool(this.start(), standing.traceFolder, host))
    standing.onExit = () => spool.write()
  }

  async fixtureStops(): Promise<void> {
    await this.#spool?.close()
    this.#spool = undefined
  }

  /** Starts recording, unless it has started. */
  start(): TraceRecorder {
    const { traffic, machineClock, detectors } = this.#running().instruments
    if (traffic.tracer !== undefined) return traffic.tracer.recorder
    const recorder = new TraceRecorder(machineClock, () => detectors.findings())
    traffic.tracer = new RequestTracer(recorder, traffic.members)
    traffic.hazards.onFired = (event) => recorder.hazardFired(event)
    return recorder
  }

  /** Stops recording and discards the trace, unless `samsa run --trace` needs it. */
  stop(): void {
    const { traffic } = this.#running().instruments
    if (this.#spool === undefined) traffic.tracer = traffic.hazards.onFired = undefined
  }

  note(text: string, options: { readonly clientId?: string } = {}): void {
    checkText('note', text)
    checkFields('note options', options, ['clientId'])
    const { clientId: client } = options
    if (client !== undefined && typeof client !== 'string')
      rejectValue('clientId', client, 'a string')
    this.#recorder()?.add({ kind: 'note', text: clipped(text), client })
  }

  /** Records something that the test has done to the cluster. */
  action(text: string, topic?: string): void {
    this.#recorder()?.add({ kind: 'admin', text, topic })
  }

  duringReset(reset: () => Promise<void>): Promise<void> {
    const { traffic, detectors } = this.#running().instruments
    return traffic.tracer?.duringReset(detectors.findings(), reset) ?? reset()
  }

  /** Records the start and the end of a wait. */
  async wait<Result>(
    name: string,
    about: Pick<EventFields, 'topic' | 'group'>,
    run: () => Promise<Result>,
  ): Promise<Result> {
    const recorder = this.#recorder()
    if (recorder === undefined) return run()
    const startedAt = recorder.now()
    recorder.add({ kind: 'wait', name, text: name, ...about }, startedAt)
    const end = (kind: 'wait-end' | 'timeout', verb: string, detail?: string): void => {
      const durationMs = Math.round(recorder.now() - startedAt)
      const text = `${name} ${verb} after ${durationText(durationMs)}`
      recorder.add({ kind, name, text, detail, durationMs, ...about })
    }
    try {
      const result = await run()
      end('wait-end', 'returned')
      return result
    } catch (error) {
      if (!(error instanceof WaitTimeout)) {
        end('wait-end', 'was cancelled or failed')
        throw error
      }
      const own = withoutDiagnostics(error.message)
      end('timeout', 'timed out', clipped(own))
      if (this.isSavedByRunner || typeof this.#running().trace !== 'string') throw error
      const title = `${name} timed out at ${Math.floor(startedAt)}`
      throw new WaitTimeout(`${error.message}\n${await this.saveFailure(title, own)}`)
    }
  }

  /** Returns a line for the test's failure message. It never rejects, which would hide that. */
  async saveFailure(title: string, failure: string): Promise<string> {
    try {
      return `Samsa trace: ${await this.save({ title, failure })}`
    } catch (error) {
      return `Samsa could not write the trace: ${isError(error) ? error.message : String(error)}`
    }
  }

  async save(options: SaveTraceOptions = {}): Promise<string> {
    checkFields('trace options', options, ['title', 'summary', 'failure', 'record', 'file'])
    if (options.file !== undefined) checkText('file', options.file)
    const { trace } = this.#running()
    const { html, fileName } = await this.page(options)
    const folder = typeof trace === 'string' ? trace : DEFAULT_TRACE_FOLDER
    const file = path.resolve(options.file ?? path.join(folder, fileName))
    const fs = nodeFileSystem()
    fs.mkdir(path.dirname(file))
    writeFile(fs, file, Buffer.from(html))
    return file
  }

  /** Renders the trace. Rejects with StartFailure if tracing is off. */
  async page(options: SaveTraceOptions): Promise<{ html: string; fileName: string }> {
    const { title = 'Trace', summary, failure, record } = options
    for (const [name, text] of Object.entries({ title, summary, failure })) {
      if (text !== undefined && typeof text !== 'string') rejectValue(name, text, 'a string')
    }
    const { registry, instruments, access } = this.#running()
    const mask = new PasswordMask(access?.users)
    const recorder = this.#recorder()
    if (recorder === undefined) {
      throw usageFailure('Tracing is off. Start the fixture with the trace option.')
    }
    const events = recorder.events()
    const timelines = [{ clusters: [events], omitted: recorder.buffer.omitted }]
    return keepProcessAlive(async () => {
      await decodeWithSchemas(events, registry, instruments.machineClock)
      const { traceDocument, traceFileName, traceHtml } = await import('../../addons/trace/html.ts')
      const document = traceDocument({
        title,
        summary,
        failure: failure && mask.text(withoutDiagnostics(failure)),
        record,
        timelines,
      })
      return {
        html: traceHtml(nodeFileSystem(), mask.data(document)),
        fileName: traceFileName(mask.text(title), title),
      }
    })
  }

  #recorder(): TraceRecorder | undefined {
    return this.#running().instruments.traffic.tracer?.recorder
  }
}
