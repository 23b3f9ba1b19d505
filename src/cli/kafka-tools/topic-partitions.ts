// Parses the topic arguments of the group tools, which name a whole topic (`orders`) or some of its
// partitions (`orders:0,1`).
import { ToolFailure } from './options.ts'

export interface TopicArgument {
  readonly topic: string
  /** The partitions, or undefined for all of them. */
  readonly partitions: readonly number[] | undefined
}

/** Parses one topic argument. Throws ToolFailure if it is malformed. */
export function partitionsNamed(word: string): TopicArgument {
  if (!word.includes(':')) return { topic: word, partitions: undefined }
  const [topic, list, ...others] = word.split(':')
  if (list === undefined || list === '' || others.length > 0) {
    throw new ToolFailure(`Invalid topic arg '${word}', expected topic name and partitions`)
  }
  const partitions = list.split(',').map((text) => {
    if (/^\d{1,9}$/.test(text)) return Number(text)
    throw new ToolFailure(`Invalid partition '${text}' specified in topic arg '${word}''`)
  })
  return { topic: topic!, partitions }
}
