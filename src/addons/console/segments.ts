// Lists the log segments of a topic. The Kafka protocol does not expose segments, so they come from
// the brokers that were started with the console, or from the data directories given with --logs.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { PartitionSegments } from '../../telemetry/report.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { Segment, SegmentsInfo } from './contract.ts'
import { partitionsOf } from './leaders.ts'

export async function segmentsOf(
  session: ClusterSession,
  { topic }: { readonly topic: string },
): Promise<SegmentsInfo> {
  const reports = await session.reports({ about: 'segments', topic })
  if (reports !== undefined) return { partitions: preferLeaders(reports) }
  const { fs, dataDirectories } = session.options
  if (dataDirectories.length === 0) return { partitions: null }
  const partitions = await partitionsOf(await session.client(), topic, null)
  const found = partitions.map((partition) => {
    // Several nodes may have a replica. Use the longest log, which is normally the leader's.
    const copies = dataDirectories.map((each) => segmentsIn(fs, `${each}/${topic}-${partition}`))
    const longest = copies.toSorted((one, other) => endOf(other) - endOf(one))[0]!
    return [partition, longest] as const
  })
  return { partitions: Object.fromEntries(found) }
}

/** Prefers the leader's segments, and uses any replica's if the partition has no leader. */
function preferLeaders(
  reports: readonly { readonly partitions: Readonly<Record<number, PartitionSegments>> }[],
): Record<number, readonly Segment[]> {
  const found: Record<number, readonly Segment[]> = {}
  for (const { partitions } of reports) {
    for (const [partition, { isLeader, segments }] of Object.entries(partitions)) {
      if (isLeader || found[Number(partition)] === undefined) found[Number(partition)] = segments
    }
  }
  return found
}

function endOf(segments: readonly Segment[]): number {
  const last = segments.at(-1)
  return last === undefined ? -1 : last.baseOffset + last.bytes / 1e12
}

function segmentsIn(fs: FileSystem, directory: string): Segment[] {
  let names
  try {
    names = fs.readdir(directory)
  } catch {
    // The directory does not exist if this node has no replica of the partition, or if the
    // partition has never been written to.
    return []
  }
  return names
    .filter((name) => /^\d{20}\.log$/.test(name))
    .toSorted()
    .flatMap((name) => {
      const stat = fs.stat(`${directory}/${name}`)
      // Retention deleted the segment after the directory was listed.
      if (stat === undefined) return []
      return [{ baseOffset: Number(name.slice(0, 20)), bytes: stat.size, changedAt: stat.mtimeMs }]
    })
}
