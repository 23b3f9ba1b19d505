// Reads the JSON files in which several tools take a list of topics or partitions.
import { isError } from '../../../base/built-in-types.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { TopicPartition } from '../../client/topic-partition.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { ToolError } from './options.ts'

/**
 * Returns the array called `name` in a JSON file. Throws if the file cannot be read or parsed, or
 * if an entry has no topic.
 */
export function entriesOf(
  context: CommandContext,
  file: string,
  name: 'partitions' | 'topics',
): readonly Readonly<Record<string, unknown>>[] {
  let content: unknown
  try {
    content = JSON.parse(readText(context, file))
  } catch (error) {
    if (error instanceof StartFailure) throw new ToolError(`Unable to read file ${file}`)
    if (isError(error, SyntaxError))
      throw new ToolError(`${file} is not valid JSON: ${error.message}`)
    throw error
  }
  const entries = (content as Readonly<Record<string, unknown>> | null)?.[name]
  if (!Array.isArray(entries) || !entries.every((entry) => typeof entry?.topic === 'string')) {
    throw new ToolError(
      `${file} must contain a "${name}" array in which every entry has a "topic".`,
    )
  }
  return entries as Readonly<Record<string, unknown>>[]
}

/** Returns the `partitions` array of a JSON file. Throws if an entry has no topic or partition. */
export function partitionsOf(
  context: CommandContext,
  file: string,
): readonly (TopicPartition & Readonly<Record<string, unknown>>)[] {
  return entriesOf(context, file, 'partitions').map((entry) => {
    if (Number.isInteger(entry['partition']))
      return entry as unknown as TopicPartition & typeof entry
    throw new ToolError(
      `${file}: an entry for topic ${String(entry['topic'])} needs an integer "partition".`,
    )
  })
}
