// Describes the differences between two runs that branched from the same history.
import { controllerOf, countInLogs, hasLostResponse } from './cluster-facts.ts'
import { t, translated } from './language.ts'
import { hasCopy, isLost } from './loss.ts'
import {
  isInternal,
  type NodeRow,
  type PartitionRow,
  type View,
  isRejected,
  type WriteRow,
  UNREACHED,
} from './tables.ts'

export interface Difference {
  readonly what: string
  /** The state in each of the two runs. The tone marks it as good, bad or neutral. */
  readonly sides: readonly [Side, Side]
}

export interface Side {
  readonly text: string
  readonly tone: 'good' | 'bad' | 'plain'
}

export function differencesOf(one: View, other: View): Difference[] {
  const first = factsOf(one)
  const second = factsOf(other)
  const differences: Difference[] = []
  for (const what of new Set([...first.keys(), ...second.keys()])) {
    const sides = [first.get(what) ?? ABSENT, second.get(what) ?? ABSENT] as const
    if (sides[0].text !== sides[1].text) differences.push({ what, sides })
  }
  return differences
}

const ABSENT: Side = { text: '–', tone: 'plain' }

function factsOf(view: View): Map<string, Side> {
  const facts = new Map<string, Side>()
  for (const write of view.writes.values()) {
    const { text, tone } = writeStatusOf(write, view)
    const count = write.value === null ? 0 : countInLogs(view, write.value)
    facts.set(write.value === null ? t`tombstone for ${write.key}` : t`“${write.value}”`, {
      text: text + retriesOf(write, view) + (count > 1 ? `, ${t`${count}× in the log`}` : ''),
      tone,
    })
  }
  for (const [name, partition] of view.partitions) {
    if (!isInternal(name)) facts.set(name, leadershipOf(partition))
  }
  for (const [id, node] of view.nodes) facts.set(t`node ${id}`, stateOf(node))
  return facts
}

function leadershipOf({ leader, epoch, inSync }: PartitionRow): Side {
  if (leader < 0) return { text: t`no leader`, tone: 'bad' }
  return {
    text: t`leader: node ${leader}, epoch ${epoch}, ISR: ${inSync.join(', ')}`,
    tone: 'plain',
  }
}

function stateOf({ state }: NodeRow): Side {
  return {
    text: translated(state),
    tone: state === 'running' ? 'plain' : 'bad',
  }
}

/** Returns the suffix for the status of a retried write, once a response has been dropped. */
export function retriesOf({ retries }: WriteRow, view: View): string {
  return retries !== undefined && hasLostResponse(view) ? `, ${t`retries: ${retries}`}` : ''
}

/** Returns the status of a write for display, such as in flight, acknowledged or lost. */
export function writeStatusOf(write: WriteRow, view: View): Side {
  const { state, error } = write
  if (state === 'failed') {
    return { text: error === UNREACHED ? t`no response` : t`rejected`, tone: 'bad' }
  }
  if (state === 'sending') {
    if (error === null) return { text: t`in flight`, tone: 'plain' }
    if (isRejected(write) && !write.isQueued) return { text: t`rejected, retrying`, tone: 'bad' }
    if (controllerOf(view) === undefined) return { text: t`waiting (no controller)`, tone: 'plain' }
    return {
      text: error === UNREACHED ? t`waiting for a response` : t`waiting for a retry`,
      tone: 'plain',
    }
  }
  if (write.acks === '0') return { text: t`sent with acks=0`, tone: 'plain' }
  if (!isLost(write, view)) return { text: t`acknowledged`, tone: 'good' }
  const text = hasCopy(write, view)
    ? t`acknowledged, but not on the leader`
    : t`acknowledged but lost`
  return { text, tone: 'bad' }
}
