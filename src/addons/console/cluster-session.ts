// The per-cluster context that all API handlers receive: the connection to the cluster, its
// schemas, and the injected interfaces.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, connectClient } from '../../client/index.ts'
import type { Address, Network } from '../../net/network.ts'
import type { RegistryOptions } from '../registry/serde/index.ts'
import { CONSOLE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { Query, QueryAbout, Reports } from '../../telemetry/report.ts'
import type { ClusterEntry, SearchLine } from './contract.ts'
import { ImportUploads } from './import-uploads.ts'
import { Schemas } from './schemas.ts'
import type { SearchTask } from './search.ts'

/** Long enough for a leader change. A page then shows a value as unknown, and asks again. */
const PATIENCE_MS = 1500

/**
 * Runs a search without blocking other requests, and yields its progress until it finishes or the
 * signal is aborted.
 */
export type StartSearch = (job: SearchTask, signal: AbortSignal) => AsyncIterable<SearchLine>

export interface ConsoleOptions {
  /** All clusters of a multi-cluster console, including this one. */
  readonly clusters?: readonly ClusterEntry[]
  readonly bootstrap: readonly Address[]
  readonly network: Network
  readonly clock: Clock
  readonly random: Random
  readonly fs: FileSystem
  readonly startSearch: StartSearch
  readonly registry?: RegistryOptions | undefined
  readonly shownRegistryUrl?: string | undefined
  /** Samsa's version. */
  readonly version: string
  /**
   * A shell command that produces a record to this cluster. The page shows it when there are no
   * topics.
   */
  readonly firstRecord: string
  /** The command that starts a separate console for this cluster. */
  readonly consoleCommand: string
  /** The client properties file with which the console connects. */
  readonly commandConfig?: string | undefined
  readonly isReadOnly: boolean
  /** The data directories of brokers on this machine. The console lists log segments from them. */
  readonly dataDirectories: readonly string[]
  /**
   * Asks the brokers for information that the Kafka protocol does not provide. It is defined only
   * if the console was started together with its brokers.
   */
  readonly queryNodes?: ((query: Query) => Promise<readonly Reports[keyof Reports][]>) | undefined
}

/** The request timeout, which limits how long one request to a hung node can delay a page. */
const REQUEST_TIMEOUT_MS = 15_000

export class ClusterSession {
  readonly options: ConsoleOptions
  readonly codecs = new Codecs()
  readonly schemas: Schemas
  readonly uploads: ImportUploads
  #client: Promise<Client> | undefined

  constructor(options: ConsoleOptions) {
    this.options = options
    this.schemas = new Schemas(options.registry)
    this.uploads = new ImportUploads(options.clock, options.random)
  }

  /**
   * Returns the shared client, for requests that complete quickly. Rejects with ClientError if no
   * broker is reachable.
   */
  client(): Promise<Client> {
    if (this.#client !== undefined) return this.#client
    const client = this.#connect()
    this.#client = client
    client.catch(() => {
      this.#client = undefined
    })
    return client
  }

  /**
   * Returns one report per node, or undefined if the cluster is reachable only through the Kafka
   * protocol.
   */
  async reports<About extends keyof Reports>(
    query: QueryAbout<About>,
  ): Promise<readonly Reports[About][] | undefined> {
    return (await this.options.queryNodes?.(query)) as readonly Reports[About][] | undefined
  }

  /**
   * Runs `use` with a dedicated client and yields its results. The client is closed when the
   * iteration ends. On a shared connection, a long-polling Fetch would block later requests.
   */
  async *stream<Line>(use: (client: Client) => AsyncIterable<Line>): AsyncGenerator<Line> {
    const client = await this.#connect()
    try {
      yield* use(client)
    } finally {
      await client.close()
    }
  }

  async close(): Promise<void> {
    const client = await this.#client?.catch(() => undefined)
    await client?.close()
  }

  #connect(): Promise<Client> {
    const { network, clock, bootstrap } = this.options
    return connectClient({
      network,
      clock,
      bootstrap,
      clientId: CONSOLE_CLIENT_ID,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      patienceMs: PATIENCE_MS,
      setupTimeoutMs: REQUEST_TIMEOUT_MS / 3,
    })
  }
}

export function addressOf(bootstrap: readonly Address[]): string {
  return bootstrap.map(({ host, port }) => `${host}:${port}`).join(', ')
}
