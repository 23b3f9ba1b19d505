// Implements kafka-dump-log, which prints the files that `samsa log dump` reads in the format of
// Apache Kafka's DumpLogSegments.
//
// Unlike Apache Kafka's tool, this one prints problems after each file, and reports damaged indexes
// and snapshots in other words. --index-sanity-check compares every entry with the segment. The
// records of a batch with a wrong checksum are not printed, and messages from before Kafka 0.11
// count as invalid bytes.
import { resolve } from 'node:path'
import { type BatchView, COMPRESSION_TYPES } from '../../../protocol/records/batch.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { type DecodedRecord, decodeRecords } from '../../../protocol/records/decode.ts'
import type { FileHandle } from '../../../storage/fs/fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { nameOf } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { BatchWalk } from '../../../storage/inspect/batch-walk.ts'
import { isSystemErrorCode } from '../../../storage/inspect/finding.ts'
import { entryFault } from '../../../storage/inspect/index-entries.ts'
import { readSnapshot } from '../../../storage/inspect/snapshot-check.ts'
import { firstSequenceOf } from '../../../storage/producers/producers.ts'
import { MAX_DECOMPRESSED_BYTES } from '../log/dump.ts'
import { indexKindOf, readIndex } from '../log/indexes.ts'
import { LinePrinter } from '../log/print.ts'
import type { CommandContext } from '../shared/context.ts'
import { controlRecordText, metadataRecordJson } from './formatters.ts'
import { type ToolDeclaration, ToolError, type ToolOptions } from './options.ts'
import { requireOptions } from './tool-client.ts'

export const dumpLogTool = {
  name: 'kafka-dump-log',
  summary: "Print log files. To decode internal topics, use 'samsa log dump --records'",
  options: {
    files: ['value', 'Print these segments, indexes or snapshots, separated by commas (required)'],
    'deep-iteration': ['flag', 'Also print the metadata of each record'],
    'print-data-log': ['flag', 'Also print each record with its key and value'],
    'cluster-metadata-decoder': ['flag', 'Print the records of __cluster_metadata as JSON'],
    'skip-record-metadata': ['flag', 'Print only the key and value of each record'],
    'max-bytes': ['value', 'Read at most this many bytes of each segment (default: no limit)'],
    'verify-index-only': ['flag', 'Report wrong index entries without printing the index'],
    'index-sanity-check': ['flag', 'Report whether each index matches its segment'],
  },
  withoutEffect: { 'max-message-size': 'value' },
  properties: [],
} as const satisfies ToolDeclaration

interface Dump extends Pick<CommandContext, 'fs'> {
  /** Collects the lines for standard error. */
  readonly problems: string[]
  readonly options: ToolOptions
  readonly path: string
}

export async function dumpLog(context: CommandContext, options: ToolOptions): Promise<number> {
  requireOptions(options, ['files'])
  const printer = new LinePrinter(context)
  for (const path of options.one('files')!.split(',').filter(Boolean)) {
    const problems: string[] = []
    context.out(`Dumping ${path}\n`)
    try {
      for (const line of fileLines({ fs: context.fs, options, path, problems })) {
        printer.plain(line)
        await printer.flush()
      }
    } catch (error) {
      const code = codeOf(error)
      throw isSystemErrorCode(code) ? new ToolError(`Cannot read ${path}: ${code}.`) : error
    }
    await printer.flush(true)
    for (const problem of problems) context.error(`${problem}\n`)
  }
  return 0
}

function* fileLines(dump: Dump): Generator<string> {
  const { fs, path, problems } = dump
  if (fs.stat(path)?.kind !== 'file') {
    const hint = "\nSamsa writes a segment's indexes when it rolls the segment or shuts down."
    throw new ToolError(`Cannot read ${path}: no such file.${indexKindOf(path) ? hint : ''}`)
  }
  if (indexKindOf(path) !== undefined) return yield* indexLines(dump)
  if (path.endsWith('.snapshot')) return yield* producerLines(dump)
  const [offset, epoch] = nameOf(path).split(/[-.]/).map(Number)
  if (/^\d+\.log$/.test(nameOf(path))) yield `Log starting offset: ${offset}`
  else if (nameOf(path) === 'bootstrap.checkpoint') yield 'KRaft bootstrap snapshot'
  else if (/\d-\d+\.checkpoint$/.test(path)) yield `Snapshot end offset: ${offset}, epoch: ${epoch}`
  else return void problems.push(`Ignoring unknown file ${path}`)
  const file = fs.open(path, 'read')
  try {
    yield* segmentLines(dump, file)
  } finally {
    file.close()
  }
}

function* segmentLines({ options, path, problems }: Dump, file: FileHandle): Generator<string> {
  const to = options.number('max-bytes') ?? Infinity
  const isDeep = ['deep-iteration', 'print-data-log', 'cluster-metadata-decoder'].some((name) =>
    options.has(name),
  )
  const codecs = new Codecs()
  let walk = new BatchWalk(file, { to })
  let previous = -1
  let gaps = ''
  while (walk.next() || walk.fault?.kind === 'checksum') {
    const { batch, position } = walk
    yield batchLine(walk)
    const bytes = batch.buffer.subarray(batch.start, batch.end)
    const records = isDeep ? decodeRecords(bytes, codecs, MAX_DECOMPRESSED_BYTES) : []
    if ('reason' in records)
      problems.push(`Skipped the records at position ${position}: ${records.reason}`)
    for (const record of 'reason' in records ? [] : records) {
      if (record.offset !== previous + 1) gaps += `\n  ${previous} is followed by ${record.offset}`
      previous = record.offset
      yield recordLine(options, batch, record)
    }
    if (walk.fault !== undefined) walk = new BatchWalk(file, { from: position + bytes.length, to })
  }
  if (walk.fault !== undefined && to === Infinity)
    yield `Found ${walk.size - walk.position} invalid bytes at the end of ${nameOf(path)}`
  if (gaps !== '') problems.push(`Non-consecutive offsets in ${resolve(path)}${gaps}`)
}

function batchLine({ batch, position, fault }: BatchWalk): string {
  return (
    `${fields(batch, 'baseOffset', 'lastOffset')} count: ${batch.recordCount} ` +
    `${fields(batch, 'baseSequence', 'lastSequence', 'producerId', 'producerEpoch')} ` +
    `${fields(batch, 'partitionLeaderEpoch', 'isTransactional', 'isControl')} ` +
    `deleteHorizonMs: ${optionalLong(batch.hasDeleteHorizon ? batch.baseTimestamp : undefined)} ` +
    `position: ${position} ${timeField(batch, batch.maxTimestamp)} size: ${batch.sizeInBytes} ` +
    `magic: 2 compresscodec: ${COMPRESSION_TYPES[batch.codec]} crc: ${batch.crc} isvalid: ${!fault}`
  )
}

function recordLine(options: ToolOptions, batch: BatchView, record: DecodedRecord): string {
  const { offset, timestamp, key, value, sequence, headers } = record
  let text = options.has('skip-record-metadata')
    ? ''
    : ` offset: ${offset} ${timeField(batch, timestamp)} keySize: ${key?.length ?? -1} ` +
      `valueSize: ${value?.length ?? -1} sequence: ${sequence} ` +
      `headerKeys: [${headers.map((header) => header.key).join()}]`
  if (batch.isControl) text &&= `${text} ${controlRecordText(record)}`
  else if (options.has('cluster-metadata-decoder'))
    text += ` payload: ${metadataRecordJson(record)}`
  else if (options.has('print-data-log')) {
    if (key !== null) text += ` key: ${Buffer.from(key).toString()}`
    if (value !== null) text += ` payload: ${Buffer.from(value).toString()}`
  }
  return text && `|${text}`
}

function* indexLines({ fs, options, path, problems }: Dump): Generator<string> {
  const { kind, entries } = readIndex(fs, path)
  if (kind === 'offset' && entries.length === 0) return yield `${path} is empty.`
  const isCheck = kind !== 'transaction' && options.has('index-sanity-check')
  for (const entry of entries) {
    const fault = entryFault(entry)
    if (fault !== undefined) problems.push(`Wrong entry at byte ${entry.byte} of ${path}: ${fault}`)
    if (entry.kind === 'transaction')
      yield `version: 0 ${fields(entry, 'producerId', 'firstOffset', 'lastOffset', 'lastStableOffset')}`
    else if (isCheck || options.has('verify-index-only')) continue
    else if (entry.kind === 'time') yield fields(entry, 'timestamp', 'offset')
    else yield fields(entry, 'offset', 'position')
  }
  if (isCheck && problems.length > 0) throw new ToolError(problems[0])
  if (isCheck) yield `${path} passed sanity check.`
}

function* producerLines({ fs, path, problems }: Dump): Generator<string> {
  for (const entry of readSnapshot(readFile(fs, path)!, ({ what }) => problems.push(what)) ?? []) {
    const batches = entry.batches.map(
      (batch) =>
        ` firstSequence: ${firstSequenceOf(batch)} ` +
        fields(batch, 'lastSequence', 'lastOffset', 'offsetDelta', 'timestamp'),
    )
    yield (
      `producerId: ${entry.producerId} producerEpoch: ${entry.epoch} ` +
      `coordinatorEpoch: ${entry.coordinatorEpoch} ` +
      `currentTxnFirstOffset: ${optionalLong(entry.currentTxnFirstOffset)} ` +
      `lastTimestamp: ${entry.lastTimestamp}${batches.join('')}`
    )
  }
}

const fields = <Source>(source: Source, ...names: (keyof Source & string)[]): string =>
  names.map((name) => `${name}: ${String(source[name])}`).join(' ')

const timeField = (batch: BatchView, timestamp: number): string =>
  `${batch.isLogAppendTime ? 'LogAppendTime' : 'CreateTime'}: ${timestamp}`

const optionalLong = (value: number | undefined): string =>
  value === undefined ? 'OptionalLong.empty' : `OptionalLong[${value}]`
