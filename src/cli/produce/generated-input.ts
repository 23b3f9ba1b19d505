// Generates the records of `samsa produce --generate` in small batches, at the requested rate.
import { isError } from '../../../base/built-in-types.ts'
import { printableLines } from '../../../base/printable.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { TopicKeys } from '../../addons/record-files/topic-keys.ts'
import { type Client, consume } from '../../client/index.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { shellWord } from '../shared/hints.ts'
import { recordReader } from '../shared/record-reader.ts'
import type { SchemaWriters } from './encoders.ts'
import type { Generation } from './generate-options.ts'
import type { InputRecord } from './sender.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

const MAX_BATCH_RECORDS = 1000
const MAX_BATCH_BYTES = 512 * 1024
/** After a stall, the rate is exceeded only to catch up on this much time. */
const MAX_BACKLOG_MS = 1000

type Keys = Map<string, readonly string[]>

/** Reads the topics of --keys-from. Rejects with StartFailure or an error of the client. */
export async function readKeys(
  context: CommandContext,
  client: Client,
  { keysFrom }: Generation,
  registry: string | undefined,
): Promise<Keys> {
  const found: Keys = new Map()
  for (const { name, value: topic } of keysFrom) {
    if (!(await fetchMetadata(client, null)).topics.some((one) => one.name === topic))
      throw usageFailure(`--keys-from names the topic '${topic}', which does not exist.`)
    const reader = await recordReader(context, { 'schema-registry': registry }, true)
    const keys = new TopicKeys(topic, (message) => {
      throw new StartFailure(message, EXIT_FAILURE)
    })
    for await (const batch of consume(client, topic, { codecs: new Codecs(), committed: true })) {
      const onlyKeys = batch.map((record) => ({ ...record, value: null }))
      for (const [at, { key, decoded }] of (await reader.read(topic, onlyKeys, Infinity)).entries())
        keys.add(key, batch[at]!.value === null, decoded?.key?.json)
    }
    found.set(name, keys.sorted())
  }
  return found
}

/** Throws StartFailure if a valid record cannot be generated. */
export async function* generatedRecords(
  context: CommandContext,
  generation: Generation,
  writers: SchemaWriters,
  keys: Keys = new Map(),
): AsyncGenerator<InputRecord[]> {
  const { clock } = context
  const { count, rate, startMs } = generation
  const intervalMs = rate === undefined ? 0 : 1000 / rate
  try {
    const generate = await encodingGenerator(context, generation, writers, keys)
    let dueAt = clock.monotonic()
    for (let index = 0; index < count;) {
      if (dueAt > clock.monotonic()) await context.pause(Math.ceil(dueAt - clock.monotonic()))
      const now = Math.max(dueAt, clock.monotonic())
      dueAt = Math.max(dueAt, now - MAX_BACKLOG_MS)
      const batch: InputRecord[] = []
      const end = Math.min(count, index + MAX_BATCH_RECORDS)
      for (let bytes = 0; index < end && bytes < MAX_BATCH_BYTES && dueAt <= now; index++) {
        const offsetMs = Math.round(index * (intervalMs || 1))
        const record = generate(index, startMs === undefined ? clock.now() : startMs + offsetMs)
        batch.push({ line: index + 1, record })
        bytes += record.value.length + (record.key?.length ?? 0)
        dueAt += intervalMs
      }
      yield batch
    }
  } catch (error) {
    if (!isError(error) || error.name !== 'GenerationError') throw error
    throw new StartFailure(printableLines(error.message), EXIT_FAILURE, error)
  }
}

async function encodingGenerator(
  context: CommandContext,
  { randomSeed, keyField, fixed }: Generation,
  writers: SchemaWriters,
  keys: Keys,
) {
  const formats = await import('../../addons/registry/bundled-formats.ts')
  const { recordGenerator } = await formats.loadGenerator()
  const { recordType, encodeParsed } = writers.value!
  const generate = recordGenerator({
    value: { type: recordType(), fixed: fixed.value, keys, encode: encodeParsed },
    key: writers.key && { type: writers.key.recordType(), fixed: fixed.key },
    keyField,
    randomSeed,
    warn: (notice) => context.error(`samsa: ${printableLines(notice)}\n`),
    advice: (part, path) =>
      `Give it a value with ${part === 'key' ? '--set-key' : '--set'} ${shellWord(path)}=VALUE.`,
  })
  return (index: number, timestamp: number) => {
    const { key, encodedValue } = generate(index, timestamp)
    return {
      timestamp,
      key: key === null ? null : (writers.key?.encode(key) ?? Buffer.from(key)),
      value: encodedValue,
    }
  }
}
