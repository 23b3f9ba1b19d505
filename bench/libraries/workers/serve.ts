// The main loop of a Node worker. StreamsWorker.java implements the same protocol. The worker reads
// a job as one line of JSON, and prints `started` and `finished` around the measured part. When it
// then reads the line `close`, it cleans up and prints `closed`.
import { createInterface } from 'node:readline'

export type WorkerMessage =
  /** `skipped` records were processed before the measurement. A later start replaces this one. */
  | { readonly event: 'started'; readonly skipped: number }
  | { readonly event: 'finished'; readonly records: number }
  | { readonly event: 'closed'; readonly output?: unknown }
  | { readonly event: 'failed'; readonly error: string }

export interface Finished {
  readonly records: number
  /** Cleans up, and returns any results that the benchmark has to check. */
  readonly close: () => unknown
}

export async function serve(run: (job: never, start: () => void) => Promise<Finished>) {
  let finished: Finished | undefined
  try {
    for await (const line of createInterface({ input: process.stdin })) {
      if (line === 'close') {
        print({ event: 'closed', output: await finished?.close() })
        finished = undefined
      } else {
        finished = await run(JSON.parse(line) as never, () =>
          print({ event: 'started', skipped: 0 }),
        )
        print({ event: 'finished', records: finished.records })
      }
    }
  } catch (error) {
    print({ event: 'failed', error: error instanceof Error ? error.stack! : String(error) })
  }
}

/** Writes to a pipe are synchronous on Linux, so the benchmark sees a message at once. */
function print(message: WorkerMessage): void {
  process.stdout.write(`${JSON.stringify(message)}\n`)
}
