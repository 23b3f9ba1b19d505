// A registry: its catalog, the routes over it, and the way of a change into the store. It knows
// neither the port nor where the store keeps its records.
import { RestError, type RestReply, type RestRequest } from '../../net/rest/exchange.ts'
import type { Catalog } from './catalog.ts'
import type { Examiner } from './examination.ts'
import { refusal } from './refusals.ts'
import { Registration } from './registration.ts'
import { answer, type Decision, type Served } from './routes.ts'
import { SchemaTexts } from './schema-texts.ts'

/** Keeps the changes, and applies them to its catalog. Its promises reject with RestError. */
export interface Store {
  readonly catalog: Catalog
  /** Whoever may write to this topic may change everything. */
  readonly topic: string
  readonly about: () => { clusterId: string; groupId: string }
  /** Settles when the catalog has what was stored before the start. */
  loaded(): Promise<void> | undefined
  /** True: another registry writes, and the catalog has now read what it had written. */
  caughtUp(): Promise<boolean>
  /** Has `decide` run, alone and on all that is stored, and stores its changes; or has the registry
   * that writes answer the request. */
  change(request: RestRequest, decide: () => Decision | Promise<Decision>): Promise<RestReply>
  /** The records are gone, or are to go. */
  reset(): void
  close(): Promise<void>
}

export const MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json'
/** The largest schema, with each of its characters escaped once. */
export const MOST_BODY_BYTES = 4 * 1024 * 1024

export class Registry {
  readonly #store: Store
  readonly #examiner: Examiner
  readonly #served: Served

  /** `version` is that of the program. */
  constructor(store: Store, examiner: Examiner, version: string) {
    this.#store = store
    this.#examiner = examiner
    const { catalog } = store
    const texts = new SchemaTexts(catalog, examiner)
    this.#served = {
      catalog,
      texts,
      registration: new Registration(catalog, texts),
      about: () => ({ ...store.about(), version }),
      mayChangeEverything: ({ user }) => user.mayWrite(store.topic),
      write: async (request, decide, topic) => {
        await refuseUnlessWriter(
          request,
          topic === undefined ? [store.topic] : [topic, store.topic],
        )
        return store.change(request, decide)
      },
    }
  }

  /** Rejects with RestError. */
  async serve(request: RestRequest): Promise<RestReply> {
    await this.#store.loaded()
    try {
      return await answer(this.#served, request)
    } catch (error) {
      // A consumer may ask here for a schema that its producer has just registered elsewhere.
      const isMissing =
        error instanceof RestError && error.errorCode > 40400 && error.status === 404
      const isQuestion = request.method === 'GET' || request.method === 'POST'
      if (!isMissing || !isQuestion || !(await this.#store.caughtUp())) throw error
      return answer(this.#served, request)
    }
  }

  reset(): void {
    this.#store.reset()
  }

  async close(): Promise<void> {
    this.#examiner.close()
    await this.#store.close()
  }
}

async function refuseUnlessWriter({ user }: RestRequest, topics: readonly string[]): Promise<void> {
  for (const topic of topics) if (await user.mayWrite(topic)) return
  throw refusal('forbidden', `This change needs the right to write to ${topics.join(' or ')}.`)
}
