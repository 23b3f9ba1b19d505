// Compares what clients wrote under a hazard with what they wrote in the calm round.
//
// Topic names, keys and the start of values are compared, with UUIDs, long numbers, hexadecimal IDs
// and dates masked. These records do not count: those of the fixture and of spared clients, aborted
// transactions, a producer's retries after 'lost-ack', and internal topics.
import { alignTopics, type Records } from './align-topics.ts'
import type { RecordCount, TopicOutput } from './output-log.ts'

export interface OutputDifference {
  /** The topic's name, with * in place of IDs. */
  readonly topic: string
  /** 'different' means that some records were added and others are missing. */
  readonly change: 'more' | 'fewer' | 'different'
  /** Without the copies that a producer sent because of 'lost-ack'. */
  readonly records: number
  readonly calmRecords: number
  readonly message: string
}

export interface TopicComparison extends OutputDifference {
  /** Whether the only change is copies of records, or of keys, that the calm round wrote once. */
  readonly isPlainDuplicate: boolean
  /** Whether any record of the calm round was written more often. */
  readonly hasCopies: boolean
}

/** How many records each of the two runs has written. */
interface Counts {
  readonly calm: number
  readonly hazard: number
}

/** The counts of the records that have one key and value after masking. */
interface Tally extends Counts {
  readonly key: string | null
}

/**
 * Returns the topics that differ, apart from those whose names are evidently random.
 * The others may still differ by chance, which `isReproduced` can rule out.
 */
export function compareOutput(
  calm: readonly TopicOutput[],
  hazard: readonly TopicOutput[],
): TopicComparison[] {
  const [calmTopics, hazardTopics] = alignTopics(calm, hazard)
  const all = [...new Set([...calmTopics.keys(), ...hazardTopics.keys()])].sort()
  const shared = all.filter((topic) => calmTopics.has(topic) && hazardTopics.has(topic))
  // If each run has a topic that the other lacks, their names are probably random.
  const hasRandomNames = calmTopics.size > shared.length && hazardTopics.size > shared.length

  return (hasRandomNames ? shared : all).flatMap((topic) => {
    const tallies = talliesOf(calmTopics.get(topic), hazardTopics.get(topic))
    return tallies?.some(hasChanged) ? comparisonOf(topic, tallies) : []
  })
}

/** Returns whether another run has written the same records to the topic as the calm round. */
export function isReproduced(
  topic: string,
  calm: readonly TopicOutput[],
  other: readonly TopicOutput[],
): boolean {
  const [calmTopics, otherTopics] = alignTopics(calm, other)
  const tallies = talliesOf(calmTopics.get(topic), otherTopics.get(topic))
  return tallies !== undefined && !tallies.some(hasChanged)
}

/** Returns undefined if the topic has reached a limit in either run, and so cannot be compared. */
function talliesOf(calm: Records | null = {}, hazard: Records | null = {}): Tally[] | undefined {
  if (calm === null || hazard === null) return undefined
  return Object.entries({ ...calm, ...hazard }).map(([id, { key }]) => {
    const expected = calm[id]?.count ?? 0
    return { key, calm: expected, hazard: countWithoutRetries(hazard[id], expected) }
  })
}

/** Subtracts the copies that 'lost-ack' explains. They never make a record count as missing. */
function countWithoutRetries(found: Readonly<RecordCount> | undefined, expected: number): number {
  if (found === undefined) return 0
  const surplus = Math.max(0, found.count - Math.max(1, expected))
  return found.count - Math.min(surplus, found.unconfirmed)
}

function comparisonOf(topic: string, tallies: readonly Tally[]): TopicComparison {
  const total = sumOf(tallies)
  return {
    topic,
    change: changeOf(tallies),
    records: total.hazard,
    calmRecords: total.calm,
    message: `${topic}: ${differenceText(tallies)}`,
    isPlainDuplicate: tallies.filter(hasChanged).every(isDuplicated) || repeatsOnlyKeys(tallies),
    hasCopies: tallies.some(({ calm, hazard }) => calm > 0 && hazard > calm),
  }
}

function changeOf(tallies: readonly Tally[]): OutputDifference['change'] {
  const hasMore = tallies.some(({ calm, hazard }) => hazard > calm)
  const hasFewer = tallies.some(({ calm, hazard }) => hazard < calm)
  if (hasMore && hasFewer) return 'different'
  return hasMore ? 'more' : 'fewer'
}

/** Values may differ in each run, as with a measured duration. Fixed keys still show a copy. */
function repeatsOnlyKeys(tallies: readonly Tally[]): boolean {
  const byKey = Map.groupBy(tallies, ({ key }) => key)
  const changed = Array.from(byKey, ([key, same]) => ({ key, ...sumOf(same) })).filter(hasChanged)
  const isFixed = (key: string | null): boolean => key !== null && !key.includes('*')
  return changed.length > 0 && changed.every((tally) => isFixed(tally.key) && isDuplicated(tally))
}

/** Describes the first changed key that can be shown, or else the whole topic. */
function differenceText(tallies: readonly Tally[]): string {
  const changedKeys = [...new Set(tallies.filter(hasChanged).map(({ key }) => key))]
  const shownKey = changedKeys.find((key) => key !== null && key !== '*')
  if (shownKey === undefined) return countsText(sumOf(tallies), '')

  const counts = sumOf(tallies.filter(({ key }) => key === shownKey))
  const text = countsText(counts, ` for key ${shownKey}`)
  const others = changedKeys.length - 1
  if (others === 0) return text
  return `${text} ${others} more ${others === 1 ? 'key differs' : 'keys differ'}.`
}

function countsText({ calm, hazard }: Counts, forKey: string): string {
  const subject = `${hazard} ${hazard === 1 ? 'record' : 'records'}${forKey}`
  if (hazard === calm) return `${subject}, as without the hazard, but with other contents.`
  return `${subject}, but ${calm} without the hazard.`
}

function hasChanged({ calm, hazard }: Counts): boolean {
  return calm !== hazard
}

function isDuplicated({ calm, hazard }: Counts): boolean {
  return calm === 1 && hazard > 1
}

function sumOf(all: readonly Counts[]): Counts {
  return {
    calm: all.reduce((sum, { calm }) => sum + calm, 0),
    hazard: all.reduce((sum, { hazard }) => sum + hazard, 0),
  }
}
