// Finds the schemas that a topic's Avro record files add to a seed, without reading their records.
import { AVRO_MAGIC_BYTES, avroSchemaOf, isAvroFile } from '../record-files/avro-file.ts'
import { ImportFormatError } from '../record-files/fields.ts'
import type { Field } from './field.ts'
import type { SeedFolder } from './folder.ts'
import { isGenerated } from './generated-source.ts'
import { isInlineRecord } from './record-source.ts'
import type { SchemaCatalog } from './schema-catalog.ts'

const MAX_HEADER_BYTES = 4 * 1024 * 1024

/** Adds the schema of each Avro file among `items` to `subject`. Rejects with StartFailure. */
export async function adoptAvroSchemas(
  items: readonly Field[],
  subject: string,
  { folder, catalog }: { readonly folder: SeedFolder; readonly catalog: SchemaCatalog },
): Promise<void> {
  for (const item of items) {
    if (isGenerated(item) || isInlineRecord(item)) continue
    const fields = new Map(item.isMap ? item.entries() : [['file', item]])
    const file = item.required('file', fields.get('file'))
    if (!isAvro(folder, file, fields.get('format')?.text())) continue
    const { path, bytes } = folder.start(file, MAX_HEADER_BYTES)
    await catalog.formats()
    try {
      catalog.adopt(subject, avroSchemaOf(bytes), item)
    } catch (error) {
      if (!(error instanceof ImportFormatError)) throw error
      item.fail(`${path}: ${error.message}`)
    }
  }
}

/** Other record files may be missing, as sample data often is in a repository. */
function isAvro(folder: SeedFolder, file: Field, format: string | undefined): boolean {
  if (format !== undefined) return format === 'avro'
  if (!folder.has(file)) return /\.avro$/i.test(file.text())
  return isAvroFile(folder.start(file, AVRO_MAGIC_BYTES).bytes)
}
