// Gives the topics of two runs the same names. A random word in a name is masked only if it has a
// digit, so one run may write to out-* and the other to out-kqzvw. A name that only one run has is
// therefore counted with a masked name that fits it.
import { compareTexts } from '../../../../base/arrays.ts'
import { mergeOutput, type TopicOutput } from './output-log.ts'

/** The regular expression for what a mask stands for: a random word, or another mask. */
const MASKED_PART = String.raw`(?:[a-z\d]{5,}|\*)`

export type Records = NonNullable<TopicOutput['records']>

/** The records by topic, or null for a topic that has reached a limit. */
type Topics = ReadonlyMap<string, Records | null>

/** Returns the topics to which each of the two runs has written. */
export function alignTopics(
  firstRun: readonly TopicOutput[],
  secondRun: readonly TopicOutput[],
): [Topics, Topics] {
  const first = firstRun.filter(isWritten)
  const second = secondRun.filter(isWritten)
  const firstNames = new Set(first.map(({ topic }) => topic))
  const secondNames = new Set(second.map(({ topic }) => topic))
  const masks = masksAmong(new Set([...firstNames, ...secondNames]))

  const alignedName = (topic: string): string => {
    if (firstNames.has(topic) && secondNames.has(topic)) return topic
    return masks.find(({ pattern }) => pattern.test(topic))?.name ?? topic
  }
  const align = (run: readonly TopicOutput[]): Topics => {
    const renamed = run.map(({ topic, records }) => ({ topic: alignedName(topic), records }))
    return new Map(mergeOutput(renamed).map(({ topic, records }) => [topic, records]))
  }
  return [align(first), align(second)]
}

function isWritten({ records }: TopicOutput): boolean {
  return records === null || Object.keys(records).length > 0
}

/** Returns the masked names, the shortest first, each with a pattern for the names that fit it. */
function masksAmong(names: ReadonlySet<string>): { name: string; pattern: RegExp }[] {
  const masked = [...names].filter((name) => name.includes('*'))
  masked.sort((a, b) => a.length - b.length || compareTexts(a, b))
  return masked.map((name) => {
    const source = name.replaceAll('.', String.raw`\.`).replaceAll(/\*+/g, MASKED_PART)
    return { name, pattern: new RegExp(`^${source}$`, 'i') }
  })
}
