// Uploads an import file in chunks, and yields the records that the server finds in them.
import type { Partitioner } from '../../contract.ts'
import { ImportFormatError, UndeclaredHashError } from '../../../record-files/fields.ts'
import type { RecordForm } from '../../../record-files/form.ts'
import type { ImportedRecord, ParsedImport, ParseImportRequest } from '../../import-contract.ts'
import { base64Of } from '../../transfer.ts'

export interface ImportSource {
  readonly topic: string
  readonly file: File
  readonly form: RecordForm
  readonly partitioner?: Partitioner | undefined
  readonly parse: (request: ParseImportRequest) => Promise<ParsedImport>
  readonly chunkBytes?: number
}

const CHUNK_BYTES = 256 * 1024

/** Throws ImportFormatError if the file has an error. */
export async function* recordsIn(
  { topic, file, form, partitioner, parse, chunkBytes = CHUNK_BYTES }: ImportSource,
  notify?: (notice: string) => void,
): AsyncGenerator<ImportedRecord> {
  let last: ParsedImport | undefined
  let at = 0
  do {
    const end = last?.hasMore ? at : at + chunkBytes
    const base64 = base64Of(new Uint8Array(await file.slice(at, end).arrayBuffer()))
    at = end
    last = await parse({
      file: last?.next ?? { topic, name: file.name, form, partitioner },
      base64,
      isLast: at >= file.size,
    })
    for (const notice of last.notices) notify?.(notice)
    if (last.failure) {
      const { message, fix, otherFix, problem, needsHash } = last.failure
      if (needsHash) throw new UndeclaredHashError(message)
      throw new ImportFormatError(message, undefined, fix, otherFix).with({ problem })
    }
    yield* last.records
  } while (at < file.size || last.hasMore)
}
