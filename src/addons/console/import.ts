// Parses an import file with the reader that seeds and `samsa produce` use. The page writes the
// returned records in separate requests.
import { pushAll } from '../../../base/arrays.ts'
import { describeTopicConfigs } from '../../client/admin/configs.ts'
import { timestampRetentionMs } from '../../client/admin/retention.ts'
import { columnsNotice, type Warn } from '../record-files/entry.ts'
import {
  negativeTimeMessage,
  ImportFormatError,
  UndeclaredHashError,
} from '../record-files/fields.ts'
import type { FileRecord } from '../record-files/file-record.ts'
import { hasOnlyValues, type RecordForm, parseForm } from '../record-files/form.ts'
import { HeldCopies } from '../record-files/held-copies.ts'
import { fileReader, type ReadOptions } from '../record-files/record-file.ts'
import { CopyError, copyTargetOf, HashError, TopicCopy } from '../record-files/topic-copy.ts'
import { avroValues } from '../registry/serde/avro-values.ts'
import { copyRegistryOf, InvalidRecord, InvalidSchema } from '../registry/serde/index.ts'
import { chooseMessage, messagesOf } from '../registry/serde/record-codec.ts'
import { subjectOf } from '../registry/serde/schema-choice.ts'
import { EncodingError, TopicEncoder } from '../registry/serde/topic-encoder.ts'
import { columnTypesOf } from '../seed/column-types.ts'
import type { ClusterSession } from './cluster-session.ts'
import { declaredHash, HASH_OPTION } from './copy.ts'
import { ConsoleError } from './errors.ts'
import type {
  ImportedRecord,
  ImportFile,
  ParsedImport,
  ParseImportRequest,
} from './import-contract.ts'
import type { ChunkParser } from './import-uploads.ts'
import { contentOf } from './previews.ts'
import { NO_REGISTRY } from './schemas.ts'

/** A small chunk of a compressed Avro file can hold very many records. */
const MAX_RESPONSE_RECORDS = 4000
const MAX_RESPONSE_BYTES = 4_000_000
/** A larger record does not fit into the default socket.request.max.bytes. */
const MAX_CHARACTERS = 100_000_000

type EncodedEntry = FileRecord & { readonly isUnplaced?: true | undefined }

export async function parseImport(
  session: ClusterSession,
  { file, base64, isLast }: ParseImportRequest,
): Promise<ParsedImport> {
  const parse =
    typeof file === 'string' ? session.uploads.take(file) : await chunkParser(session, file)
  const parsed = await parse(Buffer.from(base64, 'base64'), isLast)
  const isDone = parsed.failure !== undefined || (isLast && !parsed.hasMore)
  return { ...parsed, next: isDone ? '' : session.uploads.keep(parse) }
}

export async function timestampRetention(
  session: ClusterSession,
  { topic }: { readonly topic: string },
): Promise<number | null> {
  const ms = await timestampRetentionMs(await session.client(), topic)
  return ms === Infinity ? null : ms
}

async function readOptionsOf(
  session: ClusterSession,
  { topic, name, form }: ImportFile,
): Promise<Omit<ReadOptions, 'warn' | 'schemaTypes'>> {
  const [found] = await describeTopicConfigs(await session.client(), [topic], ['max.message.bytes'])
  return {
    name,
    form: parseForm(
      (option) => (form[option] === undefined ? undefined : [form[option]].flat().map(String)),
      (option, why) => {
        throw new ConsoleError(`${option}: ${why}`, 400)
      },
    ),
    formats: { avroValues, InvalidRecord, InvalidSchema },
    maxCharacters: MAX_CHARACTERS,
    maxRecordBytes: () => Number(found?.configs[0]?.value ?? Infinity),
  }
}

async function chunkParser(session: ClusterSession, file: ImportFile): Promise<ChunkParser> {
  const options = await readOptionsOf(session, file)
  const { format } = options.form
  const nowMs = session.options.clock.now()
  const notices: string[] = []
  const encoder = importEncoder(session, file.topic, options.form, notices)
  const copy = importCopy(session, file, encoder, notices)
  const schemaTypes = format === 'table' ? await columnTypes(encoder) : undefined
  const warn: Warn = (message, line) => notices.push(`Line ${line}: ${message}`)
  const onColumns = (names: readonly string[]): void => void notices.push(columnsNotice(names))
  const read = fileReader({ ...options, schemaTypes, warn, onColumns })
  const held = new HeldCopies<ImportedRecord>(copy)
  let entries: Iterator<FileRecord | ImportFormatError, void> | undefined
  function* nextRecords(): Generator<FileRecord> {
    for (
      let count = 0, bytes = 0;
      count < MAX_RESPONSE_RECORDS && bytes < MAX_RESPONSE_BYTES;
      count++
    ) {
      const step = entries!.next()
      if (step.done === true) return void (entries = undefined)
      const entry = step.value
      if (entry instanceof ImportFormatError) throw entry
      bytes += entry.value.bytes?.length ?? 0
      yield entry
    }
  }
  return async (chunk, isLast) => {
    if (entries !== undefined && chunk.length > 0) {
      throw new ConsoleError('The previous chunk has more records. Send an empty chunk first.', 400)
    }
    entries ??= read(chunk, isLast)[Symbol.iterator]()
    try {
      const records: ImportedRecord[] = []
      for (const entry of nextRecords()) {
        const done: EncodedEntry = format === 'lines' ? entry : await encoded(entry, encoder, copy)
        const { key, value, isUnplaced } = done
        const place = () =>
          importedRecord(isUnplaced ? { ...done, partition: copy.place(key.bytes!) } : done, nowMs)
        if (held.isEmpty && !isUnplaced) records.push(place())
        else
          pushAll(records, held.add(place, (key.bytes?.length ?? 0) + (value.bytes?.length ?? 0)))
      }
      if (isLast && entries === undefined) pushAll(records, held.release())
      return { records, notices: notices.splice(0), hasMore: entries !== undefined }
    } catch (error) {
      if (!(error instanceof ImportFormatError)) throw error
      const { line, fix, otherFix, problem } = error
      const message = (line === undefined ? '' : `Line ${line}: `) + error.withoutLine
      const needsHash = error instanceof UndeclaredHashError || undefined
      const failure = { message, fix, otherFix, problem, needsHash }
      return { records: [], notices, hasMore: false, failure }
    }
  }
}

function importEncoder(
  { schemas }: ClusterSession,
  topic: string,
  form: RecordForm,
  notices: string[],
): TopicEncoder {
  const { records } = schemas
  return new TopicEncoder({
    topic,
    registry: records ? { open: () => Promise.resolve(records) } : { advice: NO_REGISTRY },
    linesFormat: hasOnlyValues(form) ? 'the format "lines"' : undefined,
    onTopicSchema: (part) =>
      notices.push(`The ${part}s are encoded with the latest schema of ${subjectOf(topic, part)}.`),
  })
}

function importCopy(
  session: ClusterSession,
  { topic, partitioner }: ImportFile,
  encoder: TopicEncoder,
  notices: string[],
): TopicCopy {
  const { records } = session.schemas
  return new TopicCopy({
    topic,
    encoder,
    registry: records && copyRegistryOf(records),
    async lookUpTarget() {
      const client = await session.client()
      client.invalidateTopic(topic)
      const { length: partitions } = (await client.topic(topic)).partitions
      return copyTargetOf(client, partitions)
    },
    partitioner: declaredHash(partitioner),
    partitionerOption: HASH_OPTION,
    registryAdvice: NO_REGISTRY,
    onMove: (notice) => notices.push(notice),
  })
}

/** Returns the types of a table's columns, if the topic has a subject. */
async function columnTypes(encoder: TopicEncoder): Promise<ReadOptions['schemaTypes']> {
  const writer = await encoder.topicWriter('value').catch((error: unknown) => {
    throw error instanceof EncodingError ? new ConsoleError(error.message, 502) : error
  })
  return writer && columnTypesOf({ chooseMessage, messagesOf }, writer.registered.schema, undefined)
}

/** Rejects with ImportFormatError. */
async function encoded(
  entry: FileRecord,
  encoder: TopicEncoder,
  copy: TopicCopy,
): Promise<EncodedEntry> {
  await (entry.source ? copy : encoder).prepare(entry)
  try {
    const { key, value, headers, partition, isUnplaced } = entry.source
      ? copy.convert(entry)
      : {
          ...encoder.encode(entry, entry.isText),
          partition: entry.partition,
          isUnplaced: undefined,
        }
    const field = (bytes: Uint8Array | null) => ({ bytes, json: undefined, isDecoded: false })
    return { ...entry, key: field(key), value: field(value), headers, partition, isUnplaced }
  } catch (error) {
    if (!(error instanceof EncodingError || error instanceof CopyError)) throw error
    const Failure = error instanceof HashError ? UndeclaredHashError : ImportFormatError
    throw new Failure(error.message, entry.line)
  }
}

function importedRecord(entry: FileRecord, nowMs: number): ImportedRecord {
  const { line, key, value, headers, partition, isRelative } = entry
  const timestamp = entry.timestamp + (isRelative ? nowMs : 0)
  if (timestamp < 0)
    throw new ImportFormatError(`${negativeTimeMessage('The relative time')}.`, line)
  const draft = {
    key: contentOf(key.bytes),
    value: contentOf(value.bytes),
    headers: headers.map((header) => [header.key, contentOf(header.value)] as const),
    partition,
    timestamp: isRelative && entry.timestamp === 0 ? null : timestamp,
  }
  return { draft, line, isRelative, ...(entry.source && { isCopy: true }) }
}
