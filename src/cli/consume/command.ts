// `samsa consume TOPIC` prints records as lines. With --from-beginning it exits at the end of the
// topic. Otherwise, or with --follow, it runs until it is stopped. It joins no group and commits no
// offsets.
import { withCommandConfig } from '../shared/command-config.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, consume as read } from '../../client/index.ts'
import { formatRecordJson } from '../../client/record-json.ts'
import { usageFailure } from '../../config/start-failure.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../arguments.ts'
import { CONNECTION_OPTIONS, unknownTopic, withClient } from '../shared/connection.ts'
import type { CommandContext } from '../context.ts'
import { READING_OPTIONS, recordReader, type ShownRecord } from '../shared/record-schemas.ts'

export const consumeDeclaration = {
  name: 'consume',
  summary:
    'Print the records of a topic, one per line. By default, wait for new records until Ctrl-C',
  operands: ['TOPIC'],
  options: {
    ...CONNECTION_OPTIONS,
    'from-beginning': {
      type: 'boolean',
      doc: 'Read from the oldest record, and exit at the end unless --follow is given',
    },
    follow: { type: 'boolean', short: 'f', doc: 'Keep waiting for new records until Ctrl-C' },
    wait: { type: 'boolean', doc: 'Wait for the topic if it does not exist yet' },
    json: {
      type: 'boolean',
      doc: 'Print each record as JSON, with its partition, offset, timestamp, key and headers',
    },
    'key-separator': {
      type: 'string',
      short: 'k',
      value: 'TEXT',
      doc: 'Print the key, followed by TEXT, before each value',
    },
    committed: {
      type: 'boolean',
      doc: 'Skip records of open and aborted transactions (read_committed)',
    },
    partition: {
      type: 'string',
      value: 'N',
      doc: 'Read only partition N (default: all partitions)',
    },
    max: {
      type: 'string',
      short: 'n',
      value: 'N',
      doc: 'Stop after N records (default: no limit)',
    },
    ...READING_OPTIONS,
  },
  examples: [
    'samsa consume greetings --from-beginning',
    'samsa consume orders --follow --json',
    'samsa consume orders --schema-registry http://localhost:8081',
  ],
} as const satisfies CommandDeclaration

type Options = Arguments<typeof consumeDeclaration>['options']

export async function consume(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(consumeDeclaration, words)
  const topic = operands[0]!
  const follow = options.follow || !options['from-beginning']
  const partitions = numberOf('--partition', options.partition)
  let left = numberOf('--max', options.max) ?? Infinity
  const print = options.json ? jsonLine : textLine(options)
  const reader = await recordReader(
    context,
    options,
    options.json || options['key-separator'] !== undefined,
  )
  const stopping = new AbortController()
  void context.stopSignal().then(() => stopping.abort())
  const { signal } = stopping
  let isSilent = true
  const printRecords = async (client: Client, from: 'earliest' | 'latest'): Promise<void> => {
    if (partitions !== undefined) await checkPartition(client, topic, partitions)
    if (from === 'latest') explainSilence(context, topic, () => isSilent)
    const batches = read(client, topic, {
      codecs: new Codecs(),
      from,
      follow,
      ...(follow && { trouble: (error) => reportOutage(context, topic, error) }),
      signal,
      committed: options.committed,
      metadataMaxAgeMs: METADATA_MAX_AGE_MS,
      ...(partitions === undefined ? {} : { partitions: [partitions] }),
    })
    for await (const records of batches) {
      isSilent = false
      const shown = await reader.read(records.slice(0, left))
      context.out(Buffer.concat(shown.map(print)))
      left -= shown.length
      if (left === 0 || signal.aborted) break
      await context.flushed()
    }
  }
  const connected = withCommandConfig(context, options['command-config'])
  return withClient(connected, options['bootstrap-server'], async (client) => {
    for (let wasDeleted = false; ; wasDeleted = true) {
      try {
        const hasWaited = options.wait && (await waitFor(context, client, topic, signal))
        if (signal.aborted) return 0
        // If the topic had to be waited for, all of its records are new.
        const isNew = hasWaited || wasDeleted
        await printRecords(client, options['from-beginning'] || isNew ? 'earliest' : 'latest')
        return reader.finish()
      } catch (error) {
        const failure = unknownTopic(
          error,
          topic,
          options.wait ? '' : ', or use --wait to wait for it',
        )
        if (failure === error || !options.wait || !follow) throw failure
        client.forget(topic)
        await client.sleep(LOOK_AGAIN_MS)
      } finally {
        isSilent = false
      }
    }
  })
}

/** Refresh metadata often, so that records in newly added partitions appear soon. */
const METADATA_MAX_AGE_MS = 5000
const SILENCE_MS = 1000

/** Tells a user who sees no output that the existing records are skipped. */
function explainSilence(context: CommandContext, topic: string, isSilent: () => boolean): void {
  context.clock.at(context.clock.monotonic() + SILENCE_MS, () => {
    if (!isSilent()) return
    context.error(
      `Waiting for new records in ${topic}. Use --from-beginning to read the existing ones.\n`,
    )
  })
}

/** `error` is null when the outage is over. */
function reportOutage(context: CommandContext, topic: string, error: Error | null): void {
  context.error(
    error === null
      ? `Resumed reading ${topic}.\n`
      : `Cannot read ${topic}: ${error.message}. Retrying until Ctrl-C.\n`,
  )
}

async function checkPartition(client: Client, topic: string, partition: number): Promise<void> {
  const count = (await client.topic(topic)).partitions.length
  if (partition < count) return
  const there = count === 1 ? 'Its only partition is 0' : `Its partitions are 0 to ${count - 1}`
  throw usageFailure(`Topic ${topic} has no partition ${partition}. ${there}.`)
}

const LOOK_AGAIN_MS = 200

/**
 * Waits until the topic exists or `signal` is aborted. Returns true if the topic did not exist at
 * first.
 */
async function waitFor(
  context: CommandContext,
  client: Client,
  topic: string,
  signal: AbortSignal,
): Promise<boolean> {
  for (let looks = 0; ; looks++) {
    try {
      await client.topic(topic)
      return looks > 0
    } catch (error) {
      if (signal.aborted || unknownTopic(error, topic) === error) throw error
    }
    if (looks === 0) context.error(`Waiting for topic ${topic}\n`)
    await client.sleep(LOOK_AGAIN_MS)
    if (signal.aborted) return true
  }
}

const NEWLINE = Buffer.from('\n')
const EMPTY = Buffer.alloc(0)

function textLine(options: Options): (record: ShownRecord) => Uint8Array {
  const separator = options['key-separator']
  const between = separator === undefined ? undefined : Buffer.from(separator)
  const bytesOf = (record: ShownRecord, of: 'key' | 'value') => {
    const decoded = record.decoded?.[of]
    return decoded === undefined ? (record[of] ?? EMPTY) : Buffer.from(decoded.json)
  }
  return (record) => {
    const line = [bytesOf(record, 'value'), NEWLINE]
    return Buffer.concat(between === undefined ? line : [bytesOf(record, 'key'), between, ...line])
  }
}

function jsonLine(record: ShownRecord): Uint8Array {
  return Buffer.from(`${formatRecordJson(record)}\n`)
}

function numberOf(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw usageFailure(`Invalid value '${text}' for ${option}: expected a non-negative integer.`)
}
