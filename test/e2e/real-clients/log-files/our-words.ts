// Converts the output of `samsa log dump` to the format of Apache Kafka's DumpLogSegments, so that
// the two can be compared line by line.
import { join, nameOf } from '../../../../storage/fs/path.ts'
import { nodeFileSystem } from '../../../../storage/fs/node-fs.ts'
import { runCommand } from '../../../../src/cli/commands.ts'
import { systemClock } from '../../../../base/clock.ts'
import { fakeContext } from '../../../cli/fake-context.ts'

type Json = Readonly<Record<string, unknown>>

/** Runs a `samsa` command in this process, and returns its exit code and parsed JSON lines. */
export async function samsa(words: readonly string[]): Promise<{ code: number; lines: Json[] }> {
  const context = fakeContext({
    program: 'samsa',
    fs: nodeFileSystem(),
    clock: systemClock(),
    log: () => undefined,
    error: (text) => {
      throw new Error(text)
    },
  })
  const code = await runCommand(context, [...words, '--json'])
  const lines = context.printed.out.split('\n').filter((line) => line !== '')
  return { code, lines: lines.map((line) => JSON.parse(line) as Json) }
}

/** Returns the lines that DumpLogSegments is expected to print after "Dumping FILE". */
export async function wordsOf(directory: string, name: string): Promise<string[]> {
  const path = join(directory, name)
  const base = Number(name.slice(0, 20))
  if (name.endsWith('.log')) {
    const { lines } = await samsa(['log', 'dump', path, '--records'])
    return [`Log starting offset: ${base}`, ...logLines(lines)]
  }
  const { lines } = await samsa(['log', 'dump', path])
  if (lines.length === 0 && name.endsWith('.index')) return [`${path} is empty.`]
  if (name.endsWith('.index')) {
    return lines.map(
      ({ offset, position }) => `offset: ${show(offset)} position: ${show(position)}`,
    )
  }
  if (name.endsWith('.timeindex')) {
    return lines.map(({ timestamp, offset }) => {
      return `timestamp: ${show(timestamp)} offset: ${show(offset)}`
    })
  }
  if (name.endsWith('.txnindex')) return lines.map(abortedLine)
  if (name.endsWith('.snapshot')) return lines.map(producerLine)
  throw new Error(`no words for ${nameOf(path)}`)
}

function logLines(lines: readonly Json[]): string[] {
  const words: string[] = []
  let batch: Json = {}
  for (const line of lines) {
    if (line['kind'] === 'batch') {
      batch = line
      words.push(batchLine(line))
    } else if (line['kind'] === 'record') words.push(recordLine(batch, line))
    else words.push(`damage: ${JSON.stringify(line)}`)
  }
  return words
}

const OF_BATCH: readonly (readonly [string, string])[] = [
  ['baseOffset', 'baseOffset'],
  ['lastOffset', 'lastOffset'],
  ['count', 'records'],
  ['baseSequence', 'baseSequence'],
  ['lastSequence', 'lastSequence'],
  ['producerId', 'producerId'],
  ['producerEpoch', 'producerEpoch'],
  ['partitionLeaderEpoch', 'leaderEpoch'],
  ['isTransactional', 'isTransactional'],
  ['isControl', 'isControl'],
]

function batchLine(batch: Json): string {
  const horizon = batch['deleteHorizonMs']
  const fields = OF_BATCH.map(([theirs, ours]) => `${theirs}: ${show(batch[ours])}`)
  fields.push(
    `deleteHorizonMs: ${horizon === null ? 'OptionalLong.empty' : `OptionalLong[${show(horizon)}]`}`,
    `position: ${show(batch['position'])}`,
    `${show(batch['timestampType'])}: ${show(batch['maxTimestamp'])}`,
    `size: ${show(batch['bytes'])}`,
    'magic: 2',
    `compresscodec: ${show(batch['codec'])}`,
    `crc: ${show(batch['crc'])}`,
    'isvalid: true',
  )
  return fields.join(' ')
}

function recordLine(batch: Json, record: Json): string {
  const { key, value } = record as { key: string | null; value: string | null }
  const headers = record['headers'] as [string, unknown][]
  const sizes = `keySize: ${bytesOf(key)} valueSize: ${bytesOf(value)}`
  const time = `${show(batch['timestampType'])}: ${show(record['timestamp'])}`
  const keys = `headerKeys: [${headers.map(([name]) => name).join(',')}]`
  const start = `| offset: ${show(record['offset'])} ${time} ${sizes}`
  const line = `${start} sequence: ${show(record['sequence'])} ${keys}`
  if (batch['isControl'] === true) {
    const { name, value: said } = record['decoded'] as { name: string; value: Json }
    const epoch = show(said['coordinatorEpoch'])
    // Control records have binary keys and values of 4 and 6 bytes.
    const sized = line.replace(sizes, 'keySize: 4 valueSize: 6')
    return `${sized} endTxnMarker: ${name.toUpperCase()} coordinatorEpoch: ${epoch}`
  }
  const shownKey = key === null ? '' : ` key: ${key}`
  return `${line}${shownKey}${value === null ? '' : ` payload: ${value}`}`
}

function abortedLine(entry: Json): string {
  const { producerId, firstOffset, lastOffset, lastStableOffset } = entry
  return (
    `version: 0 producerId: ${show(producerId)} firstOffset: ${show(firstOffset)} ` +
    `lastOffset: ${show(lastOffset)} lastStableOffset: ${show(lastStableOffset)}`
  )
}

function producerLine(entry: Json): string {
  const open = entry['currentTxnFirstOffset'] as number
  const last = entry['lastSequence'] as number
  const delta = entry['offsetDelta'] as number
  const line =
    `producerId: ${show(entry['producerId'])} producerEpoch: ${show(entry['epoch'])} ` +
    `coordinatorEpoch: ${show(entry['coordinatorEpoch'])} ` +
    `currentTxnFirstOffset: ${open < 0 ? 'OptionalLong.empty' : `OptionalLong[${open}]`} ` +
    `lastTimestamp: ${show(entry['timestamp'])}`
  if ((entry['lastOffset'] as number) < 0) return line
  return (
    `${line} firstSequence: ${last - delta} lastSequence: ${last} ` +
    `lastOffset: ${show(entry['lastOffset'])} offsetDelta: ${delta} ` +
    `timestamp: ${show(entry['timestamp'])}`
  )
}

function bytesOf(text: string | null): number {
  return text === null ? -1 : Buffer.byteLength(text)
}

function show(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}
