// Validates the arguments that tests pass to the fixture, because plain JavaScript and HTTP callers
// have no type checker. A failed check throws a StartFailure that describes the invalid value.
import { isMap, isObject, isPromise, tagOf } from '../../../base/built-in-types.ts'
import { shortened } from '../../../base/printable.ts'
import { PARTITIONERS } from '../../client/partitioner.ts'
import { closestMatch } from '../../../base/nearest.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { TopicDeclaration } from './start-options.ts'
import { type Content, headerPairs, schemaOf, type RecordToSend } from '../records/record.ts'
import type { GroupWaitOptions, WaitOptions } from '../waits/waits.ts'

const RECORD_FIELDS = [
  'key',
  'value',
  'headers',
  'partition',
  'timestamp',
  'partitioner',
  'keySchema',
  'valueSchema',
]
const MAX_SHOWN_CHARACTERS = 80

/** Formats a value for an error message. */
export function formatValue(value: unknown): string {
  if (typeof value === 'function') return 'a function'
  if (isPromise(value)) return 'a promise'
  if (isMap(value)) return 'a Map'
  if (tagOf(value) === '[object Set]') return 'a Set'
  if (typeof value === 'bigint' || typeof value === 'symbol') return String(value)
  let text: string
  try {
    text = JSON.stringify(value) ?? String(value)
  } catch {
    // JSON.stringify throws for circular objects and for bigint values.
    text = 'an object that cannot be converted to JSON'
  }
  return shortened(text, MAX_SHOWN_CHARACTERS)
}

/** Throws an error for an invalid argument. `what` names the argument. */
export function rejectValue(what: string, value: unknown, expected: string): never {
  throw usageFailure(`Invalid ${what}: expected ${expected}, got ${formatValue(value)}.`)
}

/** Throws an error for an unknown name, with the closest known name or else with the `hint`. */
export function rejectName(
  message: string,
  name: string,
  known: readonly string[],
  hint = `expected one of ${known.join(', ')}`,
): never {
  const near = closestMatch(name, known)
  throw usageFailure(`${message}: ${near === undefined ? hint : `did you mean ${near}?`}`)
}

export function checkObject(what: string, given: unknown): void {
  if (!isPlain(given)) rejectValue(what, given, 'an object')
}

export function checkFields(what: string, given: unknown, known: readonly string[]): void {
  if (!isPlain(given)) rejectValue(what, given, `an object with the fields ${known.join(', ')}`)
  for (const name of Object.keys(given)) {
    if (!known.includes(name)) rejectName(`Unknown field ${name} in the ${what}`, name, known)
  }
}

export function checkText(what: string, value: unknown): void {
  if (typeof value !== 'string' || value === '') rejectValue(what, value, 'a non-empty string')
}

export function checkInteger(what: string, value: unknown, from = 0): void {
  if (Number.isInteger(value) && (value as number) >= from) return
  rejectValue(what, value, `an integer of at least ${from}`)
}

export function checkTopicName(topic: unknown): void {
  if (typeof topic !== 'string' || topic === '')
    rejectValue('topic name', topic, 'a non-empty string')
}

export function checkGroupName(group: unknown): void {
  if (typeof group !== 'string' || group === '')
    rejectValue('group ID', group, 'a non-empty string')
}

/** Validates the topics, and returns them by name. A topic in a list declares no layout. */
export function checkTopics(topics: unknown = {}): Readonly<Record<string, TopicDeclaration>> {
  if (Array.isArray(topics)) {
    for (const name of topics) checkTopicName(name)
    return Object.fromEntries(topics.map((name: string) => [name, {}]))
  }
  if (!isPlain(topics))
    rejectValue('topics', topics, "names such as ['orders'], or an object such as { orders: 3 }")
  for (const [name, topic] of Object.entries(topics)) checkTopic(name, topic)
  return topics as Readonly<Record<string, TopicDeclaration>>
}

/** Validates a topic declaration, and returns it with all configuration values as strings. */
export function checkTopic(name: string, topic: unknown): TopicDeclaration {
  if (typeof topic === 'number') {
    checkInteger(`partition count of topic ${name}`, topic, 1)
    return topic
  }
  if (!isPlain(topic)) {
    rejectValue(
      `declaration of topic ${name}`,
      topic,
      'a partition count or { partitions, config }',
    )
  }
  checkFields(`declaration of topic ${name}`, topic, ['partitions', 'config'])
  const { partitions, config = {} } = topic
  if (partitions !== undefined) checkInteger(`partition count of topic ${name}`, partitions, 1)
  if (!isPlain(config))
    rejectValue(`config of topic ${name}`, config, 'an object of Kafka configuration keys')
  const values = Object.entries(config).map(([key, value]) => {
    if (!['string', 'number', 'boolean'].includes(typeof value))
      rejectValue(`value for ${key}`, value, 'a string, number or boolean')
    return [key, String(value)]
  })
  return {
    ...(typeof partitions === 'number' && { partitions }),
    config: Object.fromEntries(values),
  }
}

export function checkRecord(record: unknown): RecordToSend {
  if (typeof record === 'string') return { value: record }
  if (!isPlain(record))
    rejectValue('record', record, 'a string or an object such as { key, value }')
  const wrong = Object.keys(record).find((name) => !RECORD_FIELDS.includes(name))
  if (wrong !== undefined) {
    const near = closestMatch(wrong, RECORD_FIELDS)
    const hint =
      near === undefined ? `expected one of ${RECORD_FIELDS.join(', ')}.` : `did you mean ${near}?`
    throw usageFailure(
      `Unknown field ${wrong} in a record: ${hint} To send an object as JSON, pass it as { ` +
        'value: object }.',
    )
  }
  const { key, value, headers = {}, partition, timestamp, partitioner } = record
  if (value === undefined && Object.keys(record).join() === 'valueSchema') {
    throw usageFailure(
      'A record needs a value. Put valueSchema in each record, as in { value, valueSchema }.',
    )
  }
  if (value === undefined)
    throw usageFailure('A record needs a value. Pass null to send a tombstone.')
  checkPart('value', value, schemaOf(record, 'value'))
  checkPart('key', key ?? null, schemaOf(record, 'key'))
  const pairs = isObject(headers) ? headerPairs(headers as RecordToSend['headers']) : headers
  if (!isPairList(pairs)) {
    rejectValue('headers', headers, "an object such as { trace: '7' }, or [name, value] pairs")
  }
  for (const [name, header] of pairs) checkContent(`value of header ${name}`, header)
  if (partitioner !== undefined && !PARTITIONERS.some((name) => name === partitioner)) {
    rejectValue('partitioner', partitioner, `one of ${PARTITIONERS.join(', ')}`)
  }
  if (partition !== undefined) checkInteger('partition', partition)
  if (timestamp !== undefined && !Number.isInteger(timestamp)) {
    rejectValue('timestamp', timestamp, 'milliseconds since the epoch, such as Date.now()')
  }
  return record as unknown as RecordToSend
}

function checkPart(part: string, content: unknown, schema: unknown): void {
  if (!schema || typeof content !== 'bigint') checkContent(`record ${part}`, content)
}

export function isPairList(value: unknown): value is readonly (readonly [string, unknown])[] {
  const isPair = (pair: unknown): boolean =>
    Array.isArray(pair) && pair.length === 2 && typeof pair[0] === 'string'
  return Array.isArray(value) && value.every(isPair)
}

export function checkDeclaration(options: unknown): void {
  checkFields('declaration options', options, ['keepRecords'])
  const { keepRecords = false } = options as { readonly keepRecords?: unknown }
  if (typeof keepRecords !== 'boolean') rejectValue('keepRecords', keepRecords, 'true or false')
}

function checkContent(what: string, content: unknown): asserts content is Content {
  const isNone = content === undefined || isPromise(content)
  if (isNone || ['function', 'symbol', 'bigint'].includes(typeof content)) {
    rejectValue(what, content, 'a string, bytes or a JSON value')
  }
}

export function checkWait(options: unknown, more: readonly string[] = []): void {
  checkFields('wait options', options, ['timeoutMs', 'signal', ...more])
  const { timeoutMs, signal } = options as WaitOptions
  if (timeoutMs !== undefined && !(typeof timeoutMs === 'number' && timeoutMs >= 0)) {
    rejectValue('timeoutMs', timeoutMs, 'a number of milliseconds')
  }
  if (signal !== undefined && typeof signal?.addEventListener !== 'function') {
    rejectValue('signal', signal, 'an AbortSignal')
  }
}

export function checkGroupWait(options: unknown): void {
  checkWait(options, ['members'])
  const { members } = options as GroupWaitOptions
  if (members !== undefined) checkInteger('members', members, 1)
}

/** Converts the result of a `waitFor` predicate to a boolean. Throws if it is a promise. */
export function checkMatch(result: unknown): boolean {
  if (!isPromise(result)) return Boolean(result)
  throw usageFailure(
    'The predicate of waitFor returned a promise. A promise is always truthy, so every ' +
      'record would match. Use a function that is not async.',
  )
}

/** Excludes a Map or a Set, whose entries are not properties and would be ignored. */
function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  return isObject(value) && !ArrayBuffer.isView(value) && !(Symbol.iterator in value)
}
