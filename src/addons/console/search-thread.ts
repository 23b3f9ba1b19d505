// The thread in which a search runs, with a connection of its own: it may take a whole core and
// minutes, and a pattern may never end. Whoever started it ends it.
import { parentPort, workerData } from 'node:worker_threads'
import { systemClock } from '../../../base/clock.ts'
import { type Client, connectClient } from '../../client/client.ts'
import type { Address } from '../../net/network.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import { CONSOLE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { SearchLine } from './contract.ts'
import { Schemas } from './schemas.ts'
import { runSearch, type SearchJob } from './search.ts'
import { sentenceOf } from './sentences.ts'

export interface ThreadData {
  /** The file that has runSearchThread. */
  readonly program: string
  readonly bootstrap: readonly Address[]
  /** The URL of the schema registry. */
  readonly registry: string | undefined
}

/** What the thread says: lines, and at its end whether it went wrong. */
export type ThreadMessage = SearchLine | { readonly error: string }

/** To be called in the thread: connects, and waits for its one search. */
export function runSearchThread(): void {
  const { bootstrap, registry: url } = workerData as ThreadData
  const seams = { network: tcpNetwork(), clock: systemClock() }
  const schemas = new Schemas(url === undefined ? undefined : { ...seams, url })
  const connecting = connectClient({
    ...seams,
    bootstrap,
    clientId: CONSOLE_CLIENT_ID,
  })
  // Said by the search, if there is one.
  connecting.catch(() => undefined)
  parentPort?.once('message', (job: SearchJob) => void search(connecting, job, schemas))
}

/** Never rejects. */
async function search(
  connecting: Promise<Client>,
  job: SearchJob,
  schemas: Schemas,
): Promise<void> {
  const tell = (message: ThreadMessage): void => parentPort?.postMessage(message)
  try {
    const client = await connecting
    for await (const line of runSearch(client, job, schemas)) tell(line)
    await client.close()
  } catch (error) {
    tell({ error: sentenceOf(error) })
  }
}
