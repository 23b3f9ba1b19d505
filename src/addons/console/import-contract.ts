// The types of the console's HTTP API for parsing an import file, which the page uploads in chunks.
import type { Partitioner } from '../../client/partitioner-names.ts'
import type { RecordDraft } from '../record-files/content.ts'
import type { ImportFormatError } from '../record-files/fields.ts'
import type { RecordForm } from '../record-files/form.ts'

export interface ImportFile {
  readonly topic: string
  readonly name: string
  readonly form: RecordForm
  /** The hash for the keys of a dump that move. By default, the keys must show it. */
  readonly partitioner?: Partitioner | undefined
}

export interface ParseImportRequest {
  /**
   * Describes the file in the first request. Later requests have the `next` of the last response.
   */
  readonly file: ImportFile | string
  /** The next chunk. It must be empty after a response with `hasMore`. */
  readonly base64: string
  readonly isLast: boolean
}

export interface ImportedRecord {
  readonly draft: RecordDraft
  readonly line: number
  /** Whether the timestamp depends on the time of the import. */
  readonly isRelative: boolean
  /** Set if the record names its source, so that its partition is known to fit the topic. */
  readonly isCopy?: true
}

export interface ParsedImport {
  readonly records: readonly ImportedRecord[]
  readonly notices: readonly string[]
  /** Whether the chunk has more records than fit into this response. */
  readonly hasMore: boolean
  readonly next: string
  /** The first error in the file, and the options with which the file could probably be read. */
  readonly failure?: {
    readonly message: string
    readonly fix: RecordForm | undefined
    /** A second possible reading of an ambiguous file. */
    readonly otherFix?: RecordForm | undefined
    readonly problem?: ImportFormatError['problem']
    readonly needsHash?: true | undefined
  }
}

export interface ImportCalls {
  readonly parseImport: { request: ParseImportRequest; response: ParsedImport }
  /** The age in milliseconds at which a timestamp lets retention delete its record, if any does. */
  readonly timestampRetention: { request: { readonly topic: string }; response: number | null }
}
