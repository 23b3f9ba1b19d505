// Derives facts about the controller, partitions and records from the tables of a View. Lesson
// checks, narration and the page all use these functions.
import type { Message, RecordRow, View } from './tables.ts'

/** The network ID of the producer that the learner writes with. */
export const PRODUCER = 101

/** Once the user has dropped a produce response, the page shows retries and sequence numbers. */
export function hasLostResponse(view: View): boolean {
  return [...view.lost.values()].some(isProduceResponse)
}

export function isProduceResponse({ api, isRequest }: Message): boolean {
  return api === 'Produce' && !isRequest
}

/** Returns the ID of the metadata quorum's leader, if a majority of the nodes follows it. */
export function controllerOf(view: View): string | undefined {
  const alive = [...view.nodes].filter(([, { state }]) => state === 'running')
  const found = alive
    .filter(([, { role }]) => role === 'leader')
    .toSorted(([, one], [, other]) => other.epoch - one.epoch)[0]
  if (found === undefined) return undefined
  const [id, { epoch }] = found
  const followers = alive.filter(([, node]) => node.leader === Number(id) && node.epoch === epoch)
  return followers.length * 2 > view.nodes.size ? id : undefined
}

export function partitionsOf(view: View, topic: string): string[] {
  return [...view.partitions].flatMap(([name, row]) => (row.topic === topic ? [name] : []))
}

/** Returns the records in the leader's log. */
export function recordsOf(view: View, name: string): RecordRow[] {
  const prefix = `${view.partitions.get(name)?.leader}/${name}/`
  return [...view.records].flatMap(([key, record]) => (key.startsWith(prefix) ? [record] : []))
}

export interface RecordCopy {
  readonly node: string
  /** The name of the partition. */
  readonly name: string
  readonly offset: number
  readonly record: RecordRow
}

/** Returns the copies of records with this value on all nodes, excluding internal topics. */
export function copiesOf(view: View, value: string): RecordCopy[] {
  const copies: RecordCopy[] = []
  for (const [key, record] of view.records) {
    if (record.value !== value || key.includes('/__')) continue
    const [node = '', name = '', offset] = key.split('/')
    copies.push({ node, name, offset: Number(offset), record })
  }
  return copies
}

/** Counts the records with this value. The replicas of a record count as one. */
export function countInLogs(view: View, value: string): number {
  return new Set(copiesOf(view, value).map(({ name, offset }) => `${name}/${offset}`)).size
}
