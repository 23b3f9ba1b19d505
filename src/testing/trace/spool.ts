// Passes a cluster's trace to `samsa run --trace`, which splits it by test after the command has
// exited. Each cluster appends lines of JSON to its own file in the run's temporary folder.
import path from 'node:path'
import type { Alarm, Clock } from '../../../base/clock.ts'
import { systemRandom } from '../../../base/random.ts'
import { currentTestFile } from '../../../base/test-runner.ts'
import { randomUuid } from '../../../base/uuid.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { EventBuffer } from '../../addons/trace/event-buffer.ts'
import type { TraceEvent } from '../../addons/trace/events.ts'
import { unlessFileError } from '../runners/launch.ts'
import type { TraceRecorder } from './recorder.ts'

/** A killed process loses the events since the last write. */
const WRITE_INTERVAL_MS = 250
/** The limit on the events that `samsa run --trace` keeps for each cluster and round. */
export const MAX_SPOOL_BYTES = 256 * 1024 * 1024

export interface SpoolLine {
  /** The file that has started the cluster, or the process ID of the worker that uses it. */
  readonly owner?: string | number
  readonly events: readonly TraceEvent[]
  /** Replaces the pending events of the earlier lines. */
  readonly pending: readonly TraceEvent[]
  /** The number of events before these that arrived too quickly to be kept. */
  readonly omitted: number
  /** Marks the last line of a file that has reached MAX_SPOOL_BYTES. */
  readonly isFull?: true
}

interface SpoolHost {
  readonly fs: FileSystem
  readonly clock: Clock
  readonly decode: (events: readonly TraceEvent[]) => Promise<void>
}

export class TraceSpool {
  owner: string | number = currentTestFile() ?? ''
  readonly #recorder: TraceRecorder
  readonly #host: SpoolHost
  readonly #file: string
  #unwrittenEvents = new EventBuffer()
  #lastPending = '[]'
  #size = 0
  #alarm: Alarm | undefined
  #isClosed = false

  constructor(recorder: TraceRecorder, folder: string, host: SpoolHost) {
    this.#recorder = recorder
    this.#host = host
    this.#file = path.join(folder, `${randomUuid(systemRandom())}.jsonl`)
    recorder.onEvent = (event) => this.#unwrittenEvents.add(event)
    this.#scheduleWrite()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#alarm?.cancel()
    await this.#decodeAndWrite()
    this.#recorder.onEvent = undefined
  }

  /** Writes without waiting for schemas, so that it also works while the process exits. */
  write(): void {
    const events = this.#unwrittenEvents.all()
    const pending = JSON.stringify(this.#recorder.pending())
    if (events.length === 0 && pending === this.#lastPending) return
    const start = `{"omitted":${this.#unwrittenEvents.omitted},"pending":${pending}`
    this.#unwrittenEvents = new EventBuffer()
    this.#lastPending = pending
    if (this.#size >= MAX_SPOOL_BYTES) return
    const rest = Buffer.from(
      `,"owner":${JSON.stringify(this.owner)},"events":${JSON.stringify(events)}}\n`,
    )
    const isFull = this.#size + Buffer.byteLength(start) + rest.length >= MAX_SPOOL_BYTES
    const line = Buffer.concat([Buffer.from(isFull ? `${start},"isFull":true` : start), rest])
    // The run may be over and its folder removed. That must not fail a test.
    unlessFileError(() => {
      const handle = this.#host.fs.open(this.#file, 'create')
      try {
        handle.write(line, 0, line.length, this.#size)
        this.#size += line.length
      } finally {
        handle.close()
      }
    })
  }

  async #decodeAndWrite(): Promise<void> {
    // The second pass takes the events that arrived while the first waited for the formats to load.
    await this.#host.decode(this.#unwrittenEvents.all())
    await this.#host.decode(this.#unwrittenEvents.all())
    this.write()
  }

  #scheduleWrite(): void {
    const { clock } = this.#host
    this.#alarm = clock.at(clock.monotonic() + WRITE_INTERVAL_MS, () => {
      void this.#decodeAndWrite().then(() => this.#isClosed || this.#scheduleWrite())
    })
  }
}
