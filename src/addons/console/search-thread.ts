// The worker thread that runs one search over its own connection. A search can use a whole core for
// minutes, and a regular expression may never finish, so the parent thread is responsible for
// terminating the worker.
import { parentPort, workerData } from 'node:worker_threads'
import { systemClock } from '../../../base/clock.ts'
import { type Client, connectClient } from '../../client/client.ts'
import type { Address } from '../../net/network.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import { CONSOLE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { SearchLine } from './contract.ts'
import { Schemas } from './schemas.ts'
import { runSearch, type SearchTask } from './search.ts'
import { errorMessageOf } from './errors.ts'

export interface ThreadData {
  /** The path of the bundle that exports runSearchThread. */
  readonly program: string
  readonly bootstrap: readonly Address[]
  /** The URL of the schema registry. */
  readonly registry: string | undefined
}

/** A message from the worker: new matches with the search progress, or a final error. */
export type ThreadMessage = SearchLine | { readonly error: string }

/** The worker's entry point. It connects to the cluster and waits for a single search job. */
export function runSearchThread(): void {
  const { bootstrap, registry: url } = workerData as ThreadData
  const system = { network: tcpNetwork(), clock: systemClock() }
  const schemas = new Schemas(url === undefined ? undefined : { ...system, url })
  const connecting = connectClient({
    ...system,
    bootstrap,
    clientId: CONSOLE_CLIENT_ID,
  })
  // A connection error is reported later, when a search awaits this promise.
  connecting.catch(() => undefined)
  parentPort?.once('message', (job: SearchTask) => void search(connecting, job, schemas))
}

/** Runs the search and posts its progress or its error to the parent thread. Never rejects. */
async function search(
  connecting: Promise<Client>,
  job: SearchTask,
  schemas: Schemas,
): Promise<void> {
  const post = (message: ThreadMessage): void => parentPort?.postMessage(message)
  try {
    const client = await connecting
    for await (const line of runSearch(client, job, schemas)) post(line)
    await client.close()
  } catch (error) {
    post({ error: errorMessageOf(error) })
  }
}
