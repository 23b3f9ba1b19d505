// Compares what clients wrote under a hazard with what they wrote in the calm round.
import { mergeOutput, type RecordCount, type TopicOutput } from './output-log.ts'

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

type Records = NonNullable<TopicOutput['records']>

type Topics = ReadonlyMap<string, Records | null>

interface Pair {
  readonly key: string | null
  readonly calm: number
  readonly hazard: number
}

/**
 * Returns the topics that differ, apart from those whose names are evidently random.
 * The others may still differ by chance, which `isReproduced` can rule out.
 */
export function compareOutput(
  calm: readonly TopicOutput[],
  hazard: readonly TopicOutput[],
): TopicComparison[] {
  const [before, after] = alignedTopics(calm, hazard)
  const isRenamed =
    [...before.keys()].some((topic) => !after.has(topic)) &&
    [...after.keys()].some((topic) => !before.has(topic))
  return [...new Set([...before.keys(), ...after.keys()])].sort().flatMap((topic) => {
    const calmOutput = before.get(topic)
    const hazardOutput = after.get(topic)
    if (calmOutput === null || hazardOutput === null) return []
    const pairs = pairsOf(calmOutput ?? {}, hazardOutput ?? {})
    const isInBoth = calmOutput !== undefined && hazardOutput !== undefined
    const isRandom = !isInBoth && isRenamed
    return isRandom || pairs.every(isEqual) ? [] : [comparisonOf(topic, pairs)]
  })
}

/** Returns whether another run has written the same records to the topic as the calm round. */
export function isReproduced(
  topic: string,
  calm: readonly TopicOutput[],
  other: readonly TopicOutput[],
): boolean {
  const [one, two] = alignedTopics(calm, other).map((topics) => topics.get(topic))
  return one !== null && two !== null && pairsOf(one ?? {}, two ?? {}).every(isEqual)
}

/**
 * Returns the written topics of two runs. A random word in a name is masked only if it has a digit,
 * so a name that only one run has is counted with a masked name that fits it.
 */
function alignedTopics(
  first: readonly TopicOutput[],
  second: readonly TopicOutput[],
): [Topics, Topics] {
  const firstWritten = first.filter(isWritten)
  const secondWritten = second.filter(isWritten)
  const names = [firstWritten, secondWritten].map(
    (output) => new Set(output.map(({ topic }) => topic)),
  )
  const patterns = [...new Set([...firstWritten, ...secondWritten].map(({ topic }) => topic))]
    .filter((topic) => topic.includes('*'))
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
    .map((topic) => {
      const source = topic
        .replaceAll('.', String.raw`\.`)
        .replaceAll(/\*+/g, '(?:[a-z\\d]{5,}|\\*)')
      return { topic, expression: new RegExp(`^${source}$`, 'i') }
    })
  const nameOf = (topic: string): string =>
    names.every((set) => set.has(topic))
      ? topic
      : (patterns.find(({ expression }) => expression.test(topic))?.topic ?? topic)
  const align = (output: readonly TopicOutput[]): Topics => {
    const merged = mergeOutput(output.map((it) => ({ ...it, topic: nameOf(it.topic) })))
    return new Map(merged.map(({ topic, records }) => [topic, records]))
  }
  return [align(firstWritten), align(secondWritten)]
}

function isWritten({ records }: TopicOutput): boolean {
  return records === null || Object.keys(records).length > 0
}

function pairsOf(calm: Records, hazard: Records): Pair[] {
  return Object.entries({ ...calm, ...hazard }).map(([id, { key }]) => {
    const expected = calm[id]?.count ?? 0
    return { key, calm: expected, hazard: withoutRetries(hazard[id], expected) }
  })
}

function withoutRetries(found: Readonly<RecordCount> | undefined, expected: number): number {
  const { count = 0, unconfirmed = 0 } = found ?? {}
  return Math.min(count, Math.max(expected, count - unconfirmed, 1))
}

function isEqual({ calm, hazard }: Pair): boolean {
  return calm === hazard
}

function comparisonOf(topic: string, pairs: readonly Pair[]): TopicComparison {
  const changed = pairs.filter((pair) => !isEqual(pair))
  const hasMore = changed.some(({ calm, hazard }) => hazard > calm)
  const hasFewer = changed.some(({ calm, hazard }) => hazard < calm)
  const change = hasMore && hasFewer ? 'different' : hasMore ? 'more' : 'fewer'
  const total = sumOf(pairs)
  const keys = [...new Set(changed.map(({ key }) => key))]
  const key = keys.find((one) => one !== null && one !== '*')
  const shown = key === undefined ? total : sumOf(pairs.filter((pair) => pair.key === key))
  const subject = `${records(shown.hazard)}${key === undefined ? '' : ` for key ${key}`}`
  const others = key === undefined ? 0 : keys.length - 1
  const message =
    (shown.hazard === shown.calm
      ? `${topic}: ${subject}, as without the hazard, but with other contents.`
      : `${topic}: ${subject}, but ${shown.calm} without the hazard.`) +
    (others === 0 ? '' : ` ${others} more ${others === 1 ? 'key differs' : 'keys differ'}.`)
  const isPlainDuplicate =
    (!hasFewer && changed.every(({ calm }) => calm === 1)) || repeatsOnlyKeys(pairs)
  return {
    topic,
    change,
    records: total.hazard,
    calmRecords: total.calm,
    message,
    isPlainDuplicate,
    hasCopies: changed.some(({ calm, hazard }) => calm > 0 && hazard > calm),
  }
}

/** Values may differ in each run, as with a measured duration. Fixed keys still show a copy. */
function repeatsOnlyKeys(pairs: readonly Pair[]): boolean {
  const byKey = new Map<string | null, Pair>()
  for (const pair of pairs) {
    const known = byKey.get(pair.key)
    byKey.set(pair.key, known === undefined ? pair : { key: pair.key, ...sumOf([known, pair]) })
  }
  const changed = [...byKey.values()].filter((pair) => !isEqual(pair))
  return (
    changed.length > 0 &&
    changed.every(
      ({ key, calm, hazard }) => key?.includes('*') === false && calm === 1 && hazard > 1,
    )
  )
}

function sumOf(pairs: readonly Pair[]): Omit<Pair, 'key'> {
  return {
    calm: pairs.reduce((sum, { calm }) => sum + calm, 0),
    hazard: pairs.reduce((sum, { hazard }) => sum + hazard, 0),
  }
}

function records(count: number): string {
  return `${count} ${count === 1 ? 'record' : 'records'}`
}
