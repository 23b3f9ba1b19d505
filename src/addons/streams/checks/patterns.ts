// Finds an output topic that a pattern matches, and that nothing would read. It may be a retry
// topic, which must be read, or a result, which would be processed forever. Only the user knows.
import { StreamsError } from '../errors.ts'
import type { SourceNode, Topology } from '../topology.ts'

export function patternProblem(
  topology: Topology,
  deadLetterTopics: readonly string[],
): StreamsError | null {
  const sources = [...topology.sources(), ...topology.globalTables.map(({ source }) => source)]
  const decided = [...sources.flatMap(({ topics }) => topics), ...deadLetterTopics]
  for (const source of topology.sources()) {
    const open = topology.ownOutputsOf(source).filter((topic) => !decided.includes(topic))
    if (open.length > 0) return new StreamsError('INVALID_TOPOLOGY', describe(source, open))
  }
  return null
}

function describe({ pattern, topics }: SourceNode, outputs: readonly string[]): string {
  const { source, flags } = pattern!.written
  const excluded = outputs.map((topic) => `${topic.replaceAll('.', '\\.')}$`).join('|')
  const narrower = `/(?!${excluded})${source.includes('|') ? `(?:${source})` : source}/${flags}`
  const written = String(pattern!.written)
  return (
    `The pattern ${written} matches ${outputs.join(' and ')}, to which its own records are ` +
    'written, so they could be processed forever. To read such a topic, as for retries, create it ' +
    `and name it: ${streamCall(written, [...topics, ...outputs])}. To leave it out, narrow the ` +
    `pattern: ${streamCall(narrower, topics)}`
  )
}

function streamCall(pattern: string, topics: readonly string[]): string {
  if (topics.length === 0) return `stream(${pattern})`
  return `stream([${pattern}, ${topics.map((topic) => `'${topic}'`).join(', ')}])`
}
