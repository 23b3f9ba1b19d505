// What the console's calls work with: the cluster that is looked at, and the seams.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, connectClient } from '../../client/index.ts'
import type { Address, Network } from '../../net/network.ts'
import type { RegistryOptions } from '../registry/serde/index.ts'
import { CONSOLE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { Question, QuestionAbout, Reports } from '../../telemetry/report.ts'
import type { ClusterEntry, SearchLine } from './contract.ts'
import { Schemas } from './schemas.ts'
import type { SearchJob } from './search.ts'

/** Searches where it disturbs nobody, until the signal is aborted. */
export type StartSearch = (job: SearchJob, signal: AbortSignal) => AsyncIterable<SearchLine>

export interface ConsoleOptions {
  /** All clusters of a console that has several; this one is among them. */
  readonly clusters?: readonly ClusterEntry[]
  readonly bootstrap: readonly Address[]
  readonly network: Network
  readonly clock: Clock
  readonly random: Random
  readonly fs: FileSystem
  readonly startSearch: StartSearch
  readonly registry?: RegistryOptions | undefined
  /** Of Samsa. */
  readonly version: string
  /** A command that people paste to write a first record into this cluster. */
  readonly firstRecord: string
  readonly isReadOnly: boolean
  /** Of the brokers, where they run on this machine: their logs are looked at there. */
  readonly dataDirectories: readonly string[]
  /** What brokers tell beside Kafka's protocol; undefined for all but those that this console
   * belongs to. */
  readonly askNodes?:
    | ((question: Question) => Promise<readonly Reports[keyof Reports][]>)
    | undefined
}

/** A node that is frozen holds up a page for so long: others are asked then. */
const PATIENCE_MS = 15_000

export class Around {
  readonly options: ConsoleOptions
  readonly codecs = new Codecs()
  readonly schemas: Schemas
  #client: Promise<Client> | undefined

  constructor(options: ConsoleOptions) {
    this.options = options
    this.schemas = new Schemas(options.registry)
  }

  /** For questions that are answered at once. Rejects with ClientError while no broker answers. */
  client(): Promise<Client> {
    if (this.#client !== undefined) return this.#client
    const client = this.#connect()
    this.#client = client
    client.catch(() => {
      this.#client = undefined
    })
    return client
  }

  /** One report of each node; undefined where only Kafka's protocol can be asked. */
  async reports<About extends keyof Reports>(
    question: QuestionAbout<About>,
  ): Promise<readonly Reports[About][] | undefined> {
    return (await this.options.askNodes?.(question)) as readonly Reports[About][] | undefined
  }

  /** Runs `use` with connections of its own: a Fetch that waits for records holds up what comes
   * behind it. */
  async apart<Result>(use: (client: Client) => Promise<Result>): Promise<Result> {
    const client = await this.#connect()
    try {
      return await use(client)
    } finally {
      await client.close()
    }
  }

  /** As `apart`, for what gives its results one after the other. */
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
      requestTimeoutMs: PATIENCE_MS,
    })
  }
}

export function addressOf(bootstrap: readonly Address[]): string {
  return bootstrap.map(({ host, port }) => `${host}:${port}`).join(', ')
}
