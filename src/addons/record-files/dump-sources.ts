// Describes where the records of a dump come from, for `samsa consume --json` and the console's
// download. A description has no address, so it can hold no credentials. copies.ts reads it.
import type { DumpSource } from '../../client/records/record-json.ts'
import type { TopicFingerprints } from '../registry/serde/index.ts'
import { isSchemaError } from '../registry/serde/schema-errors.ts'
import { type RecordToDecode, schemaKeyIn } from '../registry/serde/topic-decoder.ts'

export class DumpSources {
  #fingerprints: TopicFingerprints | undefined
  readonly #onOutage: ((error: Error) => void) | undefined

  /** A dump is complete without fingerprints, so a registry that fails is only reported. */
  constructor(fingerprints: TopicFingerprints | undefined, onOutage?: (error: Error) => void) {
    this.#fingerprints = fingerprints
    this.#onOutage = onOutage
  }

  /** Returns the source of each record: `ofTopic`, with the fingerprints of its schemas. */
  async of(ofTopic: DumpSource, records: readonly RecordToDecode[]): Promise<DumpSource[]> {
    const sources: DumpSource[] = []
    let last = ofTopic
    for (const record of records) {
      const asks =
        this.#fingerprints && (schemaKeyIn(record, 'key') ?? schemaKeyIn(record, 'value'))
      const source = asks ? await this.#withSchemas(ofTopic, record) : ofTopic
      // The same object lets the writer reuse its text.
      const isSame = source.keySchema === last.keySchema && source.valueSchema === last.valueSchema
      sources.push((last = isSame ? last : source))
    }
    return sources
  }

  async #withSchemas(ofTopic: DumpSource, record: RecordToDecode): Promise<DumpSource> {
    try {
      const keySchema = await this.#fingerprints!.of('key', record)
      return { ...ofTopic, keySchema, valueSchema: await this.#fingerprints!.of('value', record) }
    } catch (error) {
      if (!isSchemaError(error)) throw error
      this.#fingerprints = undefined
      this.#onOutage?.(error)
      return ofTopic
    }
  }
}
