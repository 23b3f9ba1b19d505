// Loads the global tables of an instance, and keeps them up to date.
import type { Client } from '../../../client/index.ts'
import { globalRowFilter } from '../global-rows.ts'
import type { DropReason } from '../processor.ts'
import type { StateStore } from '../state/state-store.ts'
import type { Instance } from './instance.ts'
import { fetchTopicOffsets, type Replicas } from './replicas.ts'
import { follow, type GlobalUpdates } from './restore.ts'
import * as waits from './waits.ts'

export class GlobalTables {
  readonly stores = new Map<string, StateStore>()
  readonly dropped: Partial<Record<DropReason, number>> = {}
  /** The reloads in progress. No record may be processed until they have settled. */
  readonly reloads = new Set<Promise<void>>()
  readonly #instance: Instance

  constructor(instance: Instance) {
    this.#instance = instance
  }

  /** Resolves when all tables are loaded. They stay up to date until the instance stops. */
  async follow(client: Client, replicas: Replicas): Promise<void> {
    const instance = this.#instance
    const { unreadableRecords: unreadable = 'fail' } = instance.options
    const reports = { counts: instance.counts, dropped: this.dropped, warnings: instance.warnings }
    for (const { source, store: builder } of instance.topology.globalTables) {
      instance.monitor.begin(waits.restoreWait(source.topics))
      const id = `global ${builder.name}`
      const topic = source.topics[0]!
      const codecs = instance.codecs
      const replica = await instance.retryDuringStartup(async () => {
        const extent = await fetchTopicOffsets(client, topic, null)
        await replicas.take(builder.name, null, extent).verify({ client, codecs }, topic)
        return replicas.take(builder.name, null, extent)
      })
      const store = replica.build(builder)
      this.stores.set(store.name, store)
      const updates: GlobalUpdates = {
        codecs,
        signal: instance.signal,
        metadataMaxAgeMs: instance.metadataMaxAgeMs,
        kept: { store, replica },
        accepts: globalRowFilter(source, { ...reports, unreadable }),
        pauseDuring: (reload) => {
          this.reloads.add(reload)
          return reload.finally(() => this.reloads.delete(reload))
        },
        warn: (message) => instance.warn(message, null),
        prepare: instance.prepare,
        fail: (error) => instance.fail(error),
        onRetriableError: (error) =>
          error === null
            ? instance.monitor.end(id)
            : instance.monitor.begin(waits.readWait(id, source.topics, error)),
      }
      // Use separate connections. Responses arrive in order, so a fetch that waits for records
      // would block other requests.
      const own = client.fork()
      await instance.retryDuringStartup(() => follow(own, topic, updates))
    }
  }
}
