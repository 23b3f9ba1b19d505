// The accepted differences from Apache Kafka. Each is the effect of a declared shortcut.
import { SHORTCUTS } from '../../../src/config/shortcuts.ts'
import type { Outcome } from './cell.ts'
import type { Client } from './clients.ts'
import type { Mode } from './targets.ts'

export interface KnownDifference {
  /** A name in SHORTCUTS. */
  readonly shortcut: string
  readonly scenario: string
  readonly modes: readonly Mode[]
  /** Default: all clients of the scenario. */
  readonly clients?: readonly Client[]
  /** The accepted values. Any other value that Apache Kafka lacks is still a difference. */
  readonly samsa: Outcome
}

const DEVELOPMENT: readonly Mode[] = ['start', 'fixture', 'cluster']

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  // If the broker cannot see a member's process, a new member looks like its replacement.
  {
    shortcut: 'early-eviction',
    scenario: 'sibling-joins',
    modes: ['start', 'fixture'],
    samsa: { repeated: true, memberships: 3 },
  },
  {
    shortcut: 'early-eviction',
    scenario: 'consumer-restart',
    modes: ['start', 'fixture'],
    samsa: { resumedPromptly: true },
  },
  {
    shortcut: 'topic-creation-wait',
    scenario: 'first-send',
    modes: DEVELOPMENT,
    samsa: { sent: true },
  },
  {
    shortcut: 'topic-creation-wait',
    scenario: 'late-topic',
    modes: DEVELOPMENT,
    clients: ['kafkajs', 'kafka-go'],
    samsa: { started: true, caughtUp: true, crashed: false, memberships: 1 },
  },
  {
    shortcut: 'immediate-assignment',
    scenario: 'two-consumers',
    modes: DEVELOPMENT,
    samsa: { joinedAlone: true },
  },
  // The second member causes another rebalance, which interrupts the first member's commit.
  {
    shortcut: 'immediate-assignment',
    scenario: 'two-consumers',
    modes: DEVELOPMENT,
    clients: ['kafka-go'],
    samsa: { repeated: true },
  },
  {
    shortcut: 'short-sessions',
    scenario: 'short-session',
    modes: DEVELOPMENT,
    samsa: { started: true },
  },
  {
    shortcut: 'transaction-wait',
    scenario: 'producer-restart',
    modes: DEVELOPMENT,
    samsa: { retriedInit: false },
  },
  {
    shortcut: 'short-fetch-wait',
    scenario: 'batching',
    modes: ['fixture'],
    samsa: { deliveredEarly: true },
  },
  {
    shortcut: 'age-by-arrival',
    scenario: 'old-timestamps',
    modes: DEVELOPMENT,
    samsa: { kept: true },
  },
  {
    shortcut: 'future-timestamps',
    scenario: 'future-timestamps',
    modes: ['fixture'],
    samsa: { sent: true },
  },
  {
    shortcut: 'small-internal-topics',
    scenario: 'describe-cluster',
    modes: ['fixture'],
    samsa: { internalPartitions: '1,1,1' },
  },
  {
    shortcut: 'no-fetch-sessions',
    scenario: 'describe-cluster',
    modes: ['fixture'],
    samsa: { fetchSessions: false },
  },
  // These are Apache Kafka's defaults, which the comparison lowers for its single node.
  {
    shortcut: 'replica-counts',
    scenario: 'describe-cluster',
    modes: ['start', 'fixture'],
    samsa: { internalMinIsr: '1,2,2' },
  },
  {
    shortcut: 'replica-counts',
    scenario: 'describe-cluster',
    modes: ['cluster'],
    samsa: { replicas: 3, minIsr: 2, internalReplicas: '3,3,3', internalMinIsr: '2,2,2' },
  },
]

/** Returns the warning that Samsa must print along with this difference, if any. */
export function warningOf(known: KnownDifference, mode?: Mode): string | undefined {
  const shortcut = SHORTCUTS.find(({ name }) => name === known.shortcut)
  if (shortcut === undefined) throw new Error(`SHORTCUTS has no entry '${known.shortcut}'`)
  // This warning needs two requests as proof, which may go to different brokers of a cluster.
  return mode === 'cluster' && shortcut.warning === 'topic-not-ready' ? undefined : shortcut.warning
}
