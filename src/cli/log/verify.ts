// `samsa log verify` prints the findings of storage/inspect/verify.ts, ordered by file and
// position, followed by advice. If there are no problems, it prints one line.
import { formatCount, plural, size } from '../../../base/number-text.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type {
  FileFinding,
  PartitionOptions,
  PartitionVerdict,
  Remedy,
} from '../../../storage/inspect/verify.ts'
import { checkDataDirectory, checkPartition } from '../../../storage/inspect/verify.ts'
import { join, nameOf } from '../../../storage/fs/path.ts'
import { CLEAN_SHUTDOWN, META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { inspectDirectory } from '../../broker/lifecycle/inspect-directory.ts'
import type { LogRequest } from './command.ts'
import { namedPath } from './place.ts'
import { parsePartitionDirectory } from '../../../storage/directory/removal.ts'
import { LinePrinter, json } from './print.ts'

const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

export async function verify(request: LogRequest): Promise<number> {
  const { context, options } = request
  if (request.place.kind === 'file') {
    throw usageFailure(
      'Cannot verify a single file, because the files of a partition are checked against ' +
        'each other. Pass the partition directory.',
    )
  }
  const startedAt = context.clock.monotonic()
  const printer = new LinePrinter(context)
  const sum = new VerifySummary()
  for (const part of partsOf(request)) {
    if (part.verdict !== undefined) sum.partition(part.verdict)
    for (const finding of part.findings) {
      sum.finding(finding)
      if (options.json) printer.line(json(finding))
      else if (finding.severity !== 'note' || options.notes) printFinding(printer, request, finding)
    }
    await printer.flush()
  }
  const tookMs = context.clock.monotonic() - startedAt
  if (options.json) printer.line(json(sum.object(tookMs)))
  else {
    for (const line of sum.lines(request.place.path, tookMs, options)) printer.plain(line)
    for (const notice of sum.notices.values()) printer.plain(`\n${notice}`)
  }
  await printer.flush(true)
  return sum.isSound ? 0 : 1
}

interface VerifyResult {
  readonly findings: readonly FileFinding[]
  /** The result for a partition. It is absent for findings about the directory itself. */
  readonly verdict?: PartitionVerdict
}

function* partsOf(request: LogRequest): Generator<VerifyResult> {
  const { context, place, options, isLive } = request
  const deep = { codecs: new Codecs(), maxDecompressedBytes: MAX_DECOMPRESSED_BYTES }
  const isSegmentsOnly = options['segments-only']
  const checks: PartitionOptions = { isLive, isSegmentsOnly, ...(options.deep ? { deep } : {}) }
  const name = nameOf(namedPath(context, place.path))
  // A partition in a data directory is also compared with that directory's checkpoints.
  const isStored =
    parsePartitionDirectory(name)?.state === 'live' &&
    context.fs.stat(join(place.dataDirectory, META_PROPERTIES)) !== undefined
  const isSingle = place.kind === 'partition'
  if (isSingle && !isStored) {
    const isClean = context.fs.stat(join(place.dataDirectory, CLEAN_SHUTDOWN)) !== undefined
    const verdict = checkPartition(context.fs, place.path, { ...checks, isClean })
    yield { findings: verdict.findings, verdict }
    return
  }
  const wanted = new Set(isSingle ? [name] : place.partitions)
  const isWanted = (_topic: string, _partition: number, folder: string) => wanted.has(folder)
  const chosen = isSingle ? { isWanted, partitionPath: place.path } : place.isChosen && { isWanted }
  let isAlone: boolean | undefined
  const isOriginal = () => (isAlone ??= isOnlyLogDirectory(context.fs, place.dataDirectory))
  for (const part of checkDataDirectory(context.fs, place.dataDirectory, {
    ...checks,
    ...chosen,
    isOriginal,
  })) {
    if (part.kind === 'directory') yield { findings: part.findings }
    else yield { findings: part.verdict.findings, verdict: part.verdict }
  }
}

/** Whether the metadata log in `directory` knows one broker, which has no other log directory. */
function isOnlyLogDirectory(fs: FileSystem, directory: string): boolean {
  try {
    const registrations = inspectDirectory(fs, directory, undefined, { isObserver: true })
      .records()
      .flatMap(({ record }) => (record.name === 'RegisterBrokerRecord' ? record.value : []))
    const ids = new Set(registrations.map(({ brokerId }) => brokerId))
    return ids.size === 1 && registrations.every(({ logDirs }) => logDirs.length <= 1)
  } catch (error) {
    // The check of the metadata log reports why it cannot be read.
    if (error instanceof StartFailure) return false
    throw error
  }
}

function printFinding(printer: LinePrinter, { place }: LogRequest, finding: FileFinding): void {
  const { file, position, severity, what } = finding
  const prefix = join(place.path, '')
  const name = file.startsWith(prefix) ? file.slice(prefix.length) : file
  // Position 0 can also mean the whole file, so it is printed only for errors in a file.
  const isByte = position > 0 || (severity === 'error' && name.includes('.'))
  const byte = isByte ? `, byte ${position}` : ''
  printer.line(`${severity.padEnd(7)}  ${name}${byte}\n         ${what}`)
}

/** Accumulates the totals and the advice for the summary. */
class VerifySummary {
  /** Explains the first note of each kind that users need to know of even without `--notes`. */
  readonly notices = new Map<FileFinding['code'], string>()
  readonly #counts = { error: 0, warning: 0, note: 0 }
  readonly #remedies = new Set<Remedy>()
  readonly #totals = { partitions: 0, segments: 0, batches: 0, records: 0, bytes: 0 }
  #damaged = 0

  get isSound(): boolean {
    return this.#counts.error + this.#counts.warning === 0
  }

  finding({ file, code, severity, remedy }: FileFinding): void {
    this.#counts[severity]++
    if (severity !== 'note') this.#remedies.add(remedy)
    const notice = NOTICES[code]
    if (notice && !this.notices.has(code)) this.notices.set(code, notice(nameOf(file)))
  }

  partition(verdict: PartitionVerdict): void {
    this.#totals.partitions++
    if (verdict.unexplainedGap !== undefined && !this.notices.has('offset-gap')) {
      this.notices.set('offset-gap', gapNotice(nameOf(verdict.directory), verdict.unexplainedGap))
    }
    if (verdict.findings.some(({ severity }) => severity !== 'note')) this.#damaged++
    for (const field of ['segments', 'batches', 'records', 'bytes'] as const) {
      this.#totals[field] += verdict[field]
    }
  }

  object(tookMs: number): object {
    const { error: errors, warning: warnings, note: notes } = this.#counts
    return { kind: 'summary', ...this.#totals, errors, warnings, notes, tookMs: Math.round(tookMs) }
  }

  lines(path: string, tookMs: number, options: LogRequest['options']): string[] {
    const { error, warning, note } = this.#counts
    const { partitions, segments, batches, records, bytes } = this.#totals
    const seconds = Math.max(tookMs, 1) / 1000
    const what = [plural(partitions, 'partition'), plural(segments, 'segment'), size(bytes)]
    what.push(`${formatCount(batches)} batches`, plural(records, 'record'))
    const rate = bytes < 1_000_000 ? '' : `, ${size(bytes / seconds)}/s`
    const lines = [`${path}: ${what.join(', ')} in ${seconds.toFixed(1)} s${rate}`]
    const hidden =
      options.notes || note === 0 ? '' : ` (use --notes to see ${plural(note, 'note')})`
    const sought = this.notices.has('offset-gap') ? 'corrupt files' : 'problems'
    if (this.isSound) return [`${lines[0]}: no ${sought} found${hidden}`]
    const counts = [plural(error, 'error'), plural(warning, 'warning')].join(', ')
    const where =
      partitions > 1 ? ` in ${this.#damaged} of ${formatCount(partitions)} partitions` : ''
    lines.push(`${counts}${where}${hidden}`)
    // The advice describes Samsa's recovery, which another broker may not have.
    if (options['segments-only']) return ['', ...lines]
    for (const remedy of Object.keys(ADVICE) as Remedy[]) {
      if (this.#remedies.has(remedy) && ADVICE[remedy] !== '') lines.push('', ADVICE[remedy])
    }
    return ['', ...lines]
  }
}

const NOTICES: Partial<Record<FileFinding['code'], (partition: string) => string>> = {
  // Apache Kafka's cleaner fails if it must keep only a part of such a batch.
  'legacy-offset-commit': () =>
    'Some transactional offset commits have sequence -1, as Samsa wrote up to 0.7.0.\n' +
    "They are intact, but Apache Kafka's log cleaner can fail on them. Before you\n" +
    'migrate, see "Offset commits from 0.7.0 or earlier" in docs/guides/migration.md.',
}

function gapNotice(partition: string, { first, last }: { first: number; last: number }): string {
  return (
    `${partition} has no records at offsets ${first} to ${last}, and no compaction there is\n` +
    'recorded (--notes lists all gaps). That is normal if the topic is no longer\n' +
    'compacted, if a compaction is running or was interrupted, or if the log was\n' +
    'copied by a follower or moved between log directories. Otherwise a\n' +
    'segment is probably lost: restore it from a replica or a backup.'
  )
}

const ADVICE: Readonly<Record<Remedy, string>> = {
  restore:
    'If records or a metadata file are corrupt or missing, data has been lost. Back up the ' +
    'directory,\nstop the broker, and restore the partition from a replica or a backup. If ' +
    "you have neither, run\n'samsa log repair'. It first shows what would be lost, and can " +
    'truncate the log so that the\nrecords before the corruption are readable again.',
  remove:
    'If an index, a producer snapshot or a checkpoint is corrupt, no records have been ' +
    'lost. Stop the\nbroker and delete the file. The broker rebuilds it from the log at the ' +
    'next start.',
  move:
    'If a directory has an invalid name and holds no partition, move it out of the data ' +
    'directory.\nIf it holds a partition, stop the broker and restore its name, such as orders-0.',
  rescan:
    'If a transaction index is corrupt, stop the broker and delete the files ' +
    '.kafka_cleanshutdown and\nrecovery-point-offset-checkpoint from its data directory. At ' +
    'the next start, the broker reads\nevery batch and rebuilds the index.',
  start: 'The broker repairs any other problems listed above automatically at its next start.',
  none: '',
}
