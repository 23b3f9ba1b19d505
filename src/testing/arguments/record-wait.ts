// The arguments of `waitFor`, which the fixture and `remoteKafka` share.
import { isObject } from '../../../base/built-in-types.ts'
import type { KafkaRecord } from '../records/record.ts'
import type { Matches, WantedRecord } from '../waits/topic-reader.ts'
import type { RecordWaitOptions, WaitOptions } from '../waits/waits.ts'
import { checkInteger, checkMatch, checkWait, rejectValue } from './arguments.ts'

interface RecordWait extends WantedRecord {
  /** The text of the predicate, or '' if every record matches. */
  readonly source: string
  /** Whether the call has neither a predicate nor a count. */
  readonly wantsNext: boolean
  readonly options: WaitOptions
}

/** Takes the arguments of `waitFor`, whose predicate may be omitted. Throws StartFailure. */
export function recordWaitOf(topic: string, second: unknown, third: unknown): RecordWait {
  const isOptions = isObject(second) && third === undefined
  const predicate = isOptions ? undefined : second
  const given = isOptions ? second : (third ?? {})
  if (predicate !== undefined && typeof predicate !== 'function')
    rejectValue('second argument of waitFor', predicate, 'a predicate function or options')
  checkWait(given, ['count'])
  const { count, ...options } = given as RecordWaitOptions
  const matches = (predicate as Matches | undefined) ?? (() => true)
  return {
    ...nthMatch(topic, matches, count === undefined ? 1 : count),
    source: predicate?.toString() ?? '',
    wantsNext: predicate === undefined && count === undefined,
    options,
  }
}

export function nthMatch(topic: string, matches: Matches, count: number): WantedRecord {
  checkInteger('count', count, 1)
  const counted: KafkaRecord[] = []
  return {
    counted,
    matches: (record, all) => {
      // After a failover, the topic is read again from its start.
      if (all.length === 1) counted.length = 0
      return checkMatch(matches(record, all)) && counted.push(record) >= count
    },
    shortfall: () =>
      counted.length === 0
        ? undefined
        : `Only ${counted.length} of ${count} records in topic ${topic} matched`,
  }
}
