// Generates lab runs with random actions at random times.
import { randomBelow, randomOf } from '../../../base/random.ts'
import type { Action, RecordedAction, NodeAction } from '../../../src/addons/lab/acts.ts'
import type { LabEvent, Setup } from '../../../src/addons/lab/events.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import type { View } from '../../../src/addons/lab/tables.ts'
import { digestOf } from './digest.ts'

const ACTS = 12
const MAX_PAUSE_MS = 900
const ON_NODES: NodeAction[] = [
  'kill',
  'start',
  'start',
  'pause',
  'resume',
  'resume',
  'stop',
  'power',
  'tear',
]

export interface RandomRun {
  readonly setup: Setup
  readonly acts: readonly RecordedAction[]
  readonly until: number
  /** The digest of all events of the run. */
  readonly digest: string
}

export async function playRandom(seed: number): Promise<RandomRun> {
  const random = randomOf(seed, 'viewer')
  const setup = {
    seed,
    topics: [{ name: 'orders', partitions: 1 + randomBelow(random, 2), replicas: 3 }],
  }
  const lab = await Lab.start(setup)
  const events: LabEvent[] = [lab.begin()]
  const acts: RecordedAction[] = []
  let time = 0
  const passTo = async (to: number) => {
    while (lab.nextAt <= to) events.push(await lab.step())
    lab.passTo(to)
  }
  for (let i = 0; i < ACTS; i++) {
    time += randomBelow(random, MAX_PAUSE_MS)
    await passTo(time)
    const act = anyAct(random, i, lab.view)
    const event = await lab.act(act)
    events.push(event)
    acts.push({ event: event.number, at: event.at, act })
  }
  const until = time + 3000
  await passTo(until)
  return { setup, acts, until, digest: digestOf(events) }
}

export function anyAct(random: ReturnType<typeof randomOf>, i: number, view: View): Action {
  const node = 1 + randomBelow(random, 3)
  const other = 1 + ((node + randomBelow(random, 2)) % 3)
  const message = [...view.messages.values()].at(-1)?.id ?? 1
  const kind = randomBelow(random, 13)
  if (kind < 4) {
    const acks = (['all', '1', '0'] as const)[randomBelow(random, 3)]!
    const key = randomBelow(random, 2) === 0 ? null : `key ${randomBelow(random, 5)}`
    const idempotent = acks === 'all'
    return { do: 'write', topic: 'orders', key, value: `record ${i}`, acks, idempotent }
  }
  if (kind < 7) return { do: ON_NODES[randomBelow(random, ON_NODES.length)]!, node }
  if (kind < 8) return { do: randomBelow(random, 2) === 0 ? 'cut' : 'mend', from: node, to: other }
  if (kind < 9) return { do: 'lose', message }
  if (kind === 10) {
    const value = String(1 + randomBelow(random, 3))
    return { do: 'set', topic: 'orders', name: 'min.insync.replicas', value }
  }
  if (kind > 10) {
    const isThere = view.partitions.has('counts-0')
    if (!isThere) return { do: 'create', topic: 'counts', partitions: 1, replicas: 3 }
    return { do: 'stream', name: `stream-${i}`, from: 'orders', to: 'counts', makes: 'count' }
  }
  const name = `consumer-${i}`
  const commits = 'after'
  return { do: 'consume', name, group: 'readers', topic: 'orders', commits, onlyCommitted: true }
}
