// Collects the warnings of all clusters in one round of `samsa run`.
import type { ArrivedRequest } from '../../../broker/handlers/dispatch/interceptor.ts'
import { distinctWarnings, type Warning } from '../../../telemetry/finding.ts'
import { isOldLibrdkafka } from '../libraries.ts'
import { readerName } from '../wording.ts'

export class RoundWarnings {
  readonly #runningClusters = new Set<() => readonly Warning[]>()
  #pastWarnings: readonly Warning[] = []

  /** Adds a cluster. Returns a function to call when it has stopped, which keeps its warnings. */
  watch(warnings: () => readonly Warning[]): () => void {
    this.#runningClusters.add(warnings)
    return () => {
      this.#runningClusters.delete(warnings)
      this.#pastWarnings = distinctWarnings([...this.#pastWarnings, ...warnings()])
    }
  }

  /**
   * Warns about a client that needs a removed request version. It learns from ApiVersions that the
   * version is missing and never sends it, so the broker has no request to reject.
   */
  observe({ api, node, connection, clientId }: ArrivedRequest, timestamp: () => number): void {
    if (api.name !== 'Metadata' || !isOldLibrdkafka(connection)) return
    if (node.config.get('samsa.like')?.trim().startsWith('3.') === true) return
    const warning: Warning = {
      kind: 'removed-version',
      clientId: clientId ?? '',
      message:
        `${readerName(clientId ?? '')} uses librdkafka 1.7 or older. Its consumers cannot look ` +
        'up offsets, because Apache Kafka 4.0 removed version 0 of ListOffsets.',
      fix: 'Upgrade the client, or use samsa run --like 3.6 if your cluster runs Kafka 3 or older.',
      timestamp: timestamp(),
    }
    this.#pastWarnings = distinctWarnings([...this.#pastWarnings, warning])
  }

  all(): Warning[] {
    return distinctWarnings([
      ...this.#pastWarnings,
      ...[...this.#runningClusters].flatMap((of) => of()),
    ])
  }
}
