// The stages of the course in which a student builds a broker. docs/course has their chapters.
import type { ClusterShape } from './cluster.ts'
import type { Scenarios } from './scenario.ts'
import { FAILOVER } from './scenarios/failover.ts'
import { GROUPS } from './scenarios/groups.ts'
import { RECORDS } from './scenarios/records.ts'
import { REPLICATION } from './scenarios/replication.ts'
import { SEGMENTS } from './scenarios/segments.ts'
import { STRESS, stress } from './scenarios/stress.ts'
import { WIRE_PROTOCOL } from './scenarios/wire-protocol.ts'

export interface Stage {
  readonly stage: number
  readonly name: string
  readonly title: string
  /** The number of the lab's lesson that prepares for the stage. */
  readonly lesson: number
  readonly chapter: string
  readonly shape: ClusterShape
  readonly scenarios: Scenarios
  /** Whether the scenarios read the log files, so that a failure should show them. */
  readonly showsLogs: boolean
}

/** The size of a batch whose only record is one letter. */
const BATCH_BYTES = 69
const ONE_NODE = { nodes: 1, partitions: 2, segmentBytes: 1024 * 1024, indexIntervalBytes: 4096 }
const SMALL_FILES = {
  ...ONE_NODE,
  segmentBytes: 8 * BATCH_BYTES,
  indexIntervalBytes: 2 * BATCH_BYTES,
}
const THREE_NODES = { nodes: 3, partitions: 1, segmentBytes: 150, indexIntervalBytes: 50 }

export const STAGES: readonly Stage[] = (
  [
    ['wire-protocol', 'The wire protocol', 1, ONE_NODE, WIRE_PROTOCOL],
    ['records', 'Records, offsets and long polling', 1, ONE_NODE, RECORDS],
    ['segments', 'Segments, the index and recovery', 18, SMALL_FILES, SEGMENTS],
    ['groups', 'Consumer groups', 3, ONE_NODE, GROUPS],
    ['replication', 'Replication and the high watermark', 7, THREE_NODES, REPLICATION],
    ['failover', 'Failover with leader epochs', 9, THREE_NODES, FAILOVER],
  ] as const
).map(([file, title, lesson, shape, scenarios], i) => ({
  stage: i + 1,
  name: `broker-${i + 1}`,
  chapter: `${i + 1}-${file}.md`,
  showsLogs: shape !== ONE_NODE,
  title,
  lesson,
  shape,
  scenarios: i === 0 ? scenarios : { ...scenarios, [STRESS]: stress },
}))
