// Runs searches, either in a worker thread or in the current thread, and relays their progress.
import { Worker } from 'node:worker_threads'
import type { Clock } from '../../../base/clock.ts'
import { type ClientOptions, connectClient } from '../../client/client.ts'
import type { RegistryOptions } from '../registry/serde/index.ts'
import { CONSOLE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { StartSearch } from './cluster-session.ts'
import type { SearchLine } from './contract.ts'
import { Schemas } from './schemas.ts'
import type { ThreadData, ThreadMessage } from './search-thread.ts'
import { runSearch } from './search.ts'
import { ConsoleError } from './errors.ts'

/**
 * Runs searches in the current thread. Such a search can be aborted only when it reports progress.
 */
export function searchInCurrentThread(
  options: ClientOptions,
  registry?: RegistryOptions,
): StartSearch {
  return async function* (job, signal): AsyncGenerator<SearchLine> {
    const client = await connectClient({ ...options, clientId: CONSOLE_CLIENT_ID })
    try {
      for await (const line of runSearch(client, job, new Schemas(registry))) {
        if (signal.aborted) return
        yield line
      }
    } finally {
      await client.close()
    }
  }
}

const WORKER_SCRIPT = `require(require('node:worker_threads').workerData.program).runSearchThread()`

/**
 * The delay before the first spare worker starts, so that a new process can serve its first page
 * quickly.
 */
const SPARE_WORKER_DELAY_MS = 3000

/**
 * Runs each search in a worker thread. If `clock` is given, a worker is also started ahead of the
 * first search.
 */
export function searchInThread(workerData: ThreadData, clock: Clock | undefined): StartSearch {
  const prepare = (): Worker => {
    const worker = new Worker(WORKER_SCRIPT, { eval: true, workerData, execArgv: [] })
    worker.unref()
    return worker
  }
  // Starting a worker takes longer than most searches, so a spare one is kept ready.
  let spare: Worker | undefined
  clock?.at(clock.monotonic() + SPARE_WORKER_DELAY_MS, () => {
    spare ??= prepare()
  })
  return async function* (job, signal): AsyncGenerator<SearchLine> {
    const worker = spare ?? prepare()
    spare = undefined
    worker.postMessage(job)
    const messages: ThreadMessage[] = []
    let wake: () => void = () => undefined
    let isOver = false
    const end = (): void => {
      isOver = true
      wake()
    }
    worker.on('message', (message: ThreadMessage) => {
      messages.push(message)
      wake()
    })
    worker.on('error', (error: Error) => {
      messages.push({ error: `The search failed: ${error.message}.` })
      end()
    })
    worker.on('exit', end)
    signal.addEventListener('abort', end)
    try {
      while (!signal.aborted) {
        const next = messages.shift()
        if (next !== undefined) {
          if ('error' in next) throw new ConsoleError(next.error)
          yield next
        } else if (isOver) return
        else {
          await new Promise<void>((resolve) => {
            wake = resolve
          })
        }
      }
    } finally {
      await worker.terminate()
      spare ??= prepare()
    }
  }
}
