// Reads and formats `samsa.topic.ids`, which records the topic ids in a log directory in case a
// partition's own partition.metadata is lost or corrupt. That file is not synced when a partition
// is created, whereas this one is synced with the checkpoints. Apache Kafka does not read it. The
// file has the checkpoint format, and each entry is a topic's name followed by its id.
import type { Uuid } from '../../base/uuid.ts'
import { parseStoredUuid } from '../../base/uuid.ts'
import { formatCheckpoint, parseCheckpoint } from './checkpoint.ts'
import type { FileSystem } from '../fs/fs.ts'
import { join } from '../fs/path.ts'
import { readFile } from '../fs/whole-file.ts'

export const TOPIC_IDS = 'samsa.topic.ids'

/** Returns the ids by topic name, or an empty map if the file is missing or corrupt. */
export function readTopicIds(fs: FileSystem, directory: string): Map<string, Uuid> {
  const text = readFile(fs, join(directory, TOPIC_IDS))?.toString() ?? ''
  const ids = new Map<string, Uuid>()
  for (const [topic, id, ...rest] of parseCheckpoint(text) ?? []) {
    const topicId = parseStoredUuid(id ?? '')
    if (topic === undefined || topicId === undefined || rest.length > 0) return new Map()
    ids.set(topic, topicId)
  }
  return ids
}

/**
 * Formats the file. Sync the log directory after writing it. That also makes the names of the
 * partition directories durable, so an id in this file implies that its directories exist.
 */
export function formatTopicIds(ids: Iterable<readonly [string, Uuid]>): string {
  return formatCheckpoint(Array.from(ids, ([topic, id]) => `${topic} ${id}`))
}
