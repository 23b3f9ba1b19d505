// Stores the routes that a bridge has applied, so that its next run can tell which ones are new.
// The key is `KIND CLIENT-ID`, or `KIND HOST:PORT CLIENT-ID` for the default ID. The value is a
// JSON array of routes.
import { asError, isRetriableError } from '../../../client/errors.ts'
import { type Client, produce } from '../../../client/index.ts'
import { createCompacted, readCompacted, waitForTopic } from '../compacted-topic.ts'
import { BRIDGES_TOPIC } from '../own-topics.ts'
import { textOf } from '../protocol/topic-filter.ts'
import { type AnyRoute, parseStoredRoutes } from '../routes.ts'

/** 'imported' stands for the inbound routes of all runs, newest first. */
type Kind = AnyRoute['direction'] | 'imported'

const MAX_IMPORTED_ROUTES = 5000

export interface SavedRoutesOptions {
  readonly client: Client
  /** Identifies the bridge. */
  readonly name: string
  readonly routes: readonly AnyRoute[]
  readonly warn: (line: string) => void
}

export class SavedRoutes {
  readonly #options: SavedRoutesOptions
  readonly #values = new Map<string, string>()
  #hasFailed = false
  readonly #closing = new AbortController()
  #lastSave: Promise<void> = Promise.resolve()

  constructor(options: SavedRoutesOptions) {
    this.#options = options
  }

  /** Never rejects. Without its saved routes, the bridge takes every route to be unchanged. */
  load(): Promise<void> {
    const { client, name } = this.#options
    return this.#retry(client.requestTimeoutMs, async () => {
      // List all topics, because a request for a missing topic shows up as a client error.
      const { topics } = await client.metadata(null)
      if (!topics.some((topic) => topic.name === BRIDGES_TOPIC)) return
      await readCompacted(client, BRIDGES_TOPIC, ({ key, value }) => {
        if (key !== null && textOf(key).endsWith(name))
          this.#values.set(textOf(key), value === null ? '' : textOf(value))
      })
    })
  }

  /** Returns the saved routes, or undefined if there are none. */
  last(kind: Kind): AnyRoute[] | undefined {
    try {
      const texts = JSON.parse(this.#values.get(this.#keyOf(kind)) ?? '') as unknown[]
      return parseStoredRoutes(texts.map(String))
    } catch {
      return undefined
    }
  }

  /** Returns true if routes are saved, and differ from the current ones. */
  haveChanged(): boolean {
    return (['in', 'out'] as const).some(
      (kind) =>
        this.last(kind) !== undefined &&
        this.#values.get(this.#keyOf(kind)) !== this.#valueOf(kind),
    )
  }

  /** Saves the current routes of one kind, if they have changed. */
  save(kind: Kind): void {
    const key = this.#keyOf(kind)
    const value = this.#valueOf(kind)
    if (this.#values.get(key) === value) return
    this.#values.set(key, value)
    this.#lastSave = this.#lastSave.then(() => this.#write(key, value))
  }

  /** Resolves when the saves have ended, or after `timeoutMs`. */
  async close(timeoutMs: number): Promise<void> {
    await Promise.race([this.#lastSave, this.#options.client.sleep(timeoutMs)])
    this.#closing.abort()
  }

  #write(key: string, value: string): Promise<void> {
    const { client } = this.#options
    return this.#retry(Infinity, async () => {
      const { topics } = await client.metadata(null)
      if (!topics.some(({ name }) => name === BRIDGES_TOPIC)) {
        await createCompacted(client, BRIDGES_TOPIC)
        await waitForTopic(client, BRIDGES_TOPIC)
      }
      await produce(client, BRIDGES_TOPIC, [{ key: Buffer.from(key), value: Buffer.from(value) }])
    })
  }

  /** Warns once of a lasting failure. The routes' own warnings report an outage of Kafka. */
  async #retry(timeoutMs: number, attempt: () => Promise<void>): Promise<void> {
    const { client, warn } = this.#options
    const { signal } = this.#closing
    try {
      await client.retry(attempt, { timeoutMs, signal, isRetriable: isRetriableError })
    } catch (error) {
      if (this.#hasFailed || signal.aborted) return
      this.#hasFailed = true
      warn(
        `Cannot keep the routes in Kafka topic ${BRIDGES_TOPIC}, so a later run may repeat old ` +
          `messages: ${asError(error).message}. The bridge needs CREATE, READ and WRITE on that topic`,
      )
    }
  }

  #valueOf(kind: Kind): string {
    const routes = this.#options.routes.filter(
      (one) => (one.direction === 'out') === (kind === 'out'),
    )
    const earlier =
      kind === 'imported' ? (this.last(kind)?.slice(0, MAX_IMPORTED_ROUTES) ?? []) : []
    return JSON.stringify([...new Set([...routes, ...earlier].map(({ text }) => text))])
  }

  #keyOf(kind: Kind): string {
    return `${kind} ${this.#options.name}`
  }
}
