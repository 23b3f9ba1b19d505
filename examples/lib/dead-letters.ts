// Any client can write to a topic, and a restart reads the same record again. A service that exits
// on a bad record therefore never starts again. These habits prevent that:
//
// 1. Validate each value in its serde, and throw if it is invalid.
// 2. Do not trust the key or the partition. Take the key from the value, and repartition.
// 3. Send each record that cannot be read or processed to a dead letter topic.

/** A dead letter adds headers to its record, and must fit even if that was as large as possible. */
export const DEAD_LETTER_CONFIG = { 'max.message.bytes': 2 * 2 ** 20 }

/** Returns the options with which an application keeps its bad records, and warns of the first. */
export function deadLettersTo(deadLetterTopic: string) {
  return { unreadableRecords: { deadLetterTopic }, failedRecords: { deadLetterTopic } }
}

/** Returns the value of an event, or throws. A tombstone has no bytes, so no serde rejects it. */
export function required<Value>(value: Value | null): Value {
  if (value === null) throw new TypeError('expected a record with a value')
  return value
}

/** A timestamp extractor. One record from the future would advance the time of later results. */
export function notInFuture(_key: unknown, _value: unknown, timestamp: number): number {
  return Math.min(timestamp, Date.now())
}
