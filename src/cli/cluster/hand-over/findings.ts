// The checks before a hand-over. These functions turn facts about the cluster and the machine into
// messages, and do no I/O.
import { joinShortened, size } from '../../../../base/number-text.ts'
import { METADATA_VERSION } from '../../../broker/controller/features.ts'
import {
  FEATURE_LEVELS,
  levelOfRelease,
  nameOfLevel,
  NEWEST_RELEASED_LEVEL,
} from '../../../broker/controller/releases.ts'
import { directoryOfEntry } from '../../../config/directory-list.ts'
import { hasPosixTools } from '../../../platform/spawn.ts'
import type { PartitionInfo, Survey } from './survey.ts'

export interface PreflightFinding {
  /**
   * An obstacle aborts the command. A risk aborts it unless --force is given. A note is only
   * printed.
   */
  readonly kind: 'obstacle' | 'risk' | 'note'
  readonly text: string
  /** Marks a risk of wider access. It also aborts `samsa cluster start`, which has no --force. */
  readonly exposes?: true
}

export function obstacle(text: string): PreflightFinding {
  return { kind: 'obstacle', text }
}

export function risk(text: string): PreflightFinding {
  return { kind: 'risk', text }
}

export function exposure(text: string): PreflightFinding {
  return { ...risk(text), exposes: true }
}

export function note(text: string): PreflightFinding {
  return { kind: 'note', text }
}

/**
 * Checks whether Apache Kafka can be started in place on this platform, with this value of
 * log.dirs.
 */
export function platformFindings(platform: NodeJS.Platform, logDirs: string): PreflightFinding[] {
  if (!hasPosixTools(platform)) {
    return [
      obstacle(
        'On Windows, the cluster cannot be handed over to Apache Kafka on the same machine. ' +
          'Run the cluster in WSL, or use --plan HOST,... to write scripts that migrate it to ' +
          'other machines.',
      ),
    ]
  }
  return logDirs
    .split(',')
    .map((entry) => directoryOfEntry(entry.trim()))
    .filter((directory) => directory.includes(','))
    .map((directory) =>
      obstacle(
        `Apache Kafka cannot use the log directory ${directory}, because its path contains ` +
          'a comma. Stop the cluster and move its directory to a path without a comma.',
      ),
    )
}

/** Returns the first Apache Kafka release that supports this metadata.version, such as 4.3. */
export function releaseOf(level: number): string {
  return nameOfLevel(level)?.split('-')[0] ?? 'in a later release'
}

/** Checks whether this Apache Kafka release supports the cluster's feature levels. */
export function levelFindings(
  release: string,
  levels: ReadonlyMap<string, number>,
): PreflightFinding[] {
  const newest = levelOfRelease(release)
  if (newest === undefined) {
    const known = releaseOf(NEWEST_RELEASED_LEVEL)
    return [
      note(
        `Apache Kafka ${release} is newer than this version of Samsa, which supports ` +
          `releases up to ${known}. You can move the nodes back to Samsa only if you do not ` +
          'upgrade any feature level, such as metadata.version.',
      ),
    ]
  }
  const level = levels.get(METADATA_VERSION) ?? 0
  if (level > newest) {
    return [
      obstacle(
        `Apache Kafka ${release} is too old for this cluster: it supports metadata.version ` +
          `only up to ${nameOfLevel(newest)}. The cluster uses ${nameOfLevel(level) ?? level} ` +
          `and cannot be downgraded. Use Apache Kafka ${releaseOf(level)}.`,
      ),
    ]
  }
  return [...levels].flatMap(([feature, found]) => {
    const { since = 0, needs = since } = FEATURE_LEVELS.get(feature)?.[found] ?? {}
    if (needs <= newest) return []
    return obstacle(
      `The cluster uses level ${found} of the feature ${feature}, which Apache Kafka ` +
        `${release} does not support. Use Apache Kafka ${releaseOf(needs)}.`,
    )
  })
}

/** Reports how clients are affected while one of the `moving` nodes is down. */
export function downtimeFindings(
  survey: Survey,
  moving: readonly number[],
  nodeCount: number,
): PreflightFinding[] {
  if (nodeCount === 1)
    return [note('The cluster has only one node, so it is offline while that node restarts.')]
  const concerned = survey.partitions.filter(({ replicas, leaving = [] }) =>
    [...replicas, ...leaving].some((id) => moving.includes(id)),
  )
  const alone = concerned.filter(({ replicas }) => replicas.length === 1)
  const tight = concerned.filter(
    ({ replicas, minInsyncReplicas }) =>
      replicas.length > 1 && minInsyncReplicas >= replicas.length,
  )
  const findings: PreflightFinding[] = []
  if (alone.length > 0) {
    findings.push(
      risk(
        'These topics have only one replica and will be offline while the node that hosts ' +
          `that replica restarts: ${topicsOf(alone)}. Use kafka-reassign-partitions.sh to add ` +
          'replicas.',
      ),
    )
  }
  if (tight.length > 0) {
    findings.push(
      risk(
        'These topics will reject writes with acks=all while a node restarts, because ' +
          'min.insync.replicas requires all of their replicas to be in sync: ' +
          `${topicsOf(tight)}.`,
      ),
    )
  }
  if (survey.voters.length < 3 && survey.voters.some((id) => moving.includes(id))) {
    findings.push(
      risk(
        'The controller quorum has fewer than three voters, so no partition leader can be ' +
          "elected while a voter restarts. Run 'samsa cluster add --voter' to add a voter.",
      ),
    )
  }
  return [...findings, ...hiddenFindings(survey)]
}

export function hiddenFindings({ hidden }: Survey): PreflightFinding[] {
  if (hidden.length === 0) return []
  return [
    risk(
      `Cannot check the replicas of ${joinNames(hidden)}, because this user lacks the Describe ` +
        'permission. Use --command-config to authenticate as a user who has it.',
    ),
  ]
}

const MEBIBYTE = 1024 * 1024
/** The memory that an Apache Kafka JVM uses in addition to its heap. */
const NON_HEAP_BYTES = 256 * MEBIBYTE
/** The disk space needed for the process log, checkpoints and a metadata snapshot. */
const MIN_DISK_BYTES = 32 * MEBIBYTE

export function memoryFindings(
  heapBytes: number,
  count: number,
  freeBytes: number,
): PreflightFinding[] {
  const needed = count * (heapBytes + NON_HEAP_BYTES)
  if (needed <= freeBytes) return []
  return [
    risk(
      `Apache Kafka needs about ${size(needed)} of memory for ` +
        `${count === 1 ? 'this node' : `${count} nodes`}, but only ${size(freeBytes)} is ` +
        'free. Set KAFKA_HEAP_OPTS=-Xmx400M to use a smaller heap.',
    ),
  ]
}

/** Checks the free disk space. Unlike Samsa, Apache Kafka exits when its disk is full. */
export function diskFindings(directory: string, usableBytes: number): PreflightFinding[] {
  if (usableBytes >= MIN_DISK_BYTES) return []
  return [
    obstacle(
      `The disk that holds ${directory} has only ${size(usableBytes)} free, and Apache ` +
        `Kafka exits when its disk is full. At least ${size(MIN_DISK_BYTES)} must be free.`,
    ),
  ]
}

function topicsOf(partitions: readonly PartitionInfo[]): string {
  return joinNames([...new Set(partitions.map(({ topic }) => topic))].toSorted())
}

const MAX_NAMES = 5

export function joinNames(names: readonly string[], max = MAX_NAMES): string {
  return joinShortened(names, max)
}
