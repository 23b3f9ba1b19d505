// Reads an item under `records` in seed.yaml that names a file, and reports the file's errors with
// the lines of seed.yaml that would fix them.
import { type StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { type ImportFormatError } from '../record-files/fields.ts'
import {
  FORM_OPTIONS,
  LIST_OPTIONS,
  parseForm,
  type RecordForm,
  withFix,
} from '../record-files/form.ts'
import { isAvroFile } from '../record-files/avro-file.ts'
import type { Field } from './field.ts'
import type { SeedFile, SeedFolder } from './folder.ts'

export interface RecordSource {
  /** The file's name as seed.yaml has it. */
  readonly name: string
  readonly file: SeedFile
  readonly form: RecordForm
  /** Whether the records' own partitions are ignored. */
  readonly ignoresPartitions: boolean
}

const SOURCE_FIELDS = ['file', 'partition', ...FORM_OPTIONS] as const

/** Whether the item is a record, and not a file. */
export function isInlineRecord(item: Field): boolean {
  const names = item.isMap ? item.entries().map(([name]) => name) : ['file']
  return !names.includes('file') && !names.includes('format')
}

/** Rejects the options of a record file if they are written as fields of the topic. */
export function rejectSourceFields(topic: Field): void {
  for (const [name, field] of topic.entries()) {
    if (name === 'generate') field.fail('Write this field as records: { generate: N }.')
    if (name !== 'file' && !FORM_OPTIONS.some((option) => option === name)) continue
    const fields = name === 'file' ? 'file: FILE' : `file: FILE, ${name}: ...`
    field.fail(`This field belongs to a record file. Write it as records: { ${fields} }.`)
  }
}

/** Throws StartFailure. */
export function readSource(item: Field, folder: SeedFolder): RecordSource {
  for (const [name, field] of item.isMap ? item.entries() : []) {
    if (name === 'key' || name === 'timestamp')
      field.fail(`Unknown field. Did you mean ${name}Field?`)
  }
  const fields = item.isMap ? item.fields(SOURCE_FIELDS) : { file: item }
  const fileField = item.required('file', fields.file)
  const name = fileField.text()
  const isLikeValue = !item.isMap && !/\.\w+$/.test(name)
  const advice = ` For an inline record, write { value: ${JSON.stringify(name)} }.`
  const file = folder.file(fileField, isLikeValue ? advice : '')
  const form = parseForm(
    (option) => {
      const field = fields[option]
      if (field === undefined)
        return option === 'format' && isAvroFile(file.bytes) ? ['avro'] : undefined
      // An unquoted | starts an empty block of text.
      if ((option === 'separator' || option === 'keySeparator') && field.text() === '') {
        field.fail(`The value is empty. Put the separator in quotes, as in ${option}: "|".`)
      }
      return LIST_OPTIONS.includes(option)
        ? field.items().map((each) => each.text())
        : [field.text()]
    },
    (option, why) => (fields[option] ?? item).fail(why),
  )
  const ignoresPartitions = fields.partition?.oneOf(['auto']) !== undefined
  return { name, file, form, ignoresPartitions }
}

export function failureOf(
  { name, file, form, ignoresPartitions }: RecordSource,
  { withoutLine, line, fix, otherFix }: ImportFormatError,
): StartFailure {
  const place = line === undefined ? file.path : `${file.path}:${line}`
  const advice = [fix, otherFix]
    .filter((each) => each !== undefined)
    .map((each, i) => {
      const fields = { ...withFix(form, each), partition: ignoresPartitions ? 'auto' : undefined }
      const lines = Object.entries(fields)
        .filter(([, value]) => value !== undefined)
        .map(([option, value]) => `\n        ${option}: ${yamlOf(value)}`)
      return `\n${i === 0 ? INTRODUCTION : 'Or:'}\n    records:\n      - file: ${yamlOf(name)}${lines.join('')}`
    })
  return usageFailure(`${place}: ${withoutLine}${advice.join('')}`)
}

const INTRODUCTION = 'If this describes the file, write it in seed.yaml:'

function yamlOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(yamlOf).join(', ')}]`
  return /^\w[\w./-]*$/.test(String(value)) ? String(value) : JSON.stringify(value)
}
