// Keeps records with schema IDs out of a copy that lacks their schemas. A local registry would give
// those IDs to other schemas, and consumers would then decode the records wrongly.
import {
  type BatchView,
  Codecs,
  decodeRecord,
  recordBytes,
  RecordCursor,
} from '../../../protocol/records/index.ts'
import { SchemaEvidence, SCHEMAS_TOPIC } from '../registry/serde/schema-evidence.ts'
import { schemaHeader } from '../registry/serde/wire.ts'
import type { Selection } from './selection.ts'

export { SCHEMAS_TOPIC }
const MAX_SAMPLE_BYTES = 8 * 1024 * 1024

const SOURCE_REGISTRY = `run samsa mirror with --exclude ${SCHEMAS_TOPIC}, and use the source's registry`

/** The registry's topic is copied with any selection that does not exclude it. */
export function isMirrored(selection: Selection, topic: string): boolean {
  return topic === SCHEMAS_TOPIC ? !selection.excludes(topic) : selection.has(topic)
}

export class MissingSchemas {
  /** Why the schemas are not copied although they are wanted. Undefined if they are. */
  cause: string | undefined
  readonly #codecs = new Codecs()
  readonly #evidence = new WeakMap<object, SchemaEvidence>()

  /** Returns why the batches must not be copied, if they must not. Samples one batch. */
  refusalOf(topic: { readonly name: string }, batches: readonly BatchView[]): string | undefined {
    if (this.cause === undefined) return undefined
    const evidence = this.#evidence.get(topic) ?? new SchemaEvidence(topic.name)
    this.#evidence.set(topic, evidence)
    const batch = batches.find(({ isControl, recordCount }) => !isControl && recordCount > 0)
    if (batch !== undefined) this.#sample(batch, evidence)
    if (evidence.part === undefined) return undefined
    return (
      `its ${evidence.part}s have schema IDs, but the topic ${SCHEMAS_TOPIC} cannot be copied ` +
      `(${this.cause}). To copy the records without their schemas, ${SOURCE_REGISTRY}`
    )
  }

  /** Decodes one record at a time, because a batch can have tens of thousands. */
  #sample(batch: BatchView, evidence: SchemaEvidence): void {
    const bytes = recordBytes(batch, this.#codecs, MAX_SAMPLE_BYTES)
    if (!ArrayBuffer.isView(bytes)) return
    const cursor = new RecordCursor().at(bytes, 0, bytes.length, batch.recordCount)
    while (cursor.next()) {
      const { key, value, headers } = decodeRecord(batch, cursor)
      evidence.add('key', key, schemaHeader(headers, 'key'))
      evidence.add('value', value, schemaHeader(headers, 'value'))
    }
  }
}
