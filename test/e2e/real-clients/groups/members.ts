// Starts the member programs described in README.md, one per client library, and analyses their
// combined output.
import path from 'node:path'
import { KAFKA_VERSION } from '../../../../base/kafka-version.ts'
import { apacheLibs, requireTool } from '../../apache-kafka/libs.ts'
import { runProgram } from '../../../support/program.ts'
import { Child } from '../child.ts'
import { fetched } from '../fetched.ts'
import { pythonOf } from '../matrix/clients/python.ts'
import { installed } from '../prepare.ts'
import { JVM } from '../toolbox.ts'
import type { Trial } from '../trial.ts'

export type Protocol = 'consumer' | 'classic'
export type Library = 'java' | 'librdkafka' | 'franz-go' | 'platformatic'

const HERE = path.resolve('test/e2e/real-clients/groups')
const GO = path.resolve('test/e2e/real-clients/matrix/programs/go')

const COMMANDS: { readonly [Name in Library]: () => readonly string[] } = {
  java() {
    requireTool('java', ['-version'])
    const libs = path.join(apacheLibs(KAFKA_VERSION), '*')
    return ['java', ...JVM, '-cp', libs, path.join(HERE, 'GroupMember.java')]
  },
  librdkafka: () => [pythonOf('confluent-kafka'), '-B', path.join(HERE, 'group_member.py')],
  'franz-go'() {
    const source = path.join(HERE, 'go', 'main.go')
    const files = [path.join(GO, 'go.mod'), path.join(GO, 'go.sum'), source]
    const built = fetched('group-member-franz', files, (fresh) => {
      requireTool('go', ['version'], 'Go 1.27 or newer')
      const build = ['go', 'build', '-C', GO, '-o', path.join(fresh, 'member'), source]
      runProgram('nice', build, { timeoutMs: 900_000 })
    })
    return [path.join(built, 'member')]
  },
  platformatic() {
    const from = path.resolve('test/e2e/real-clients/matrix/programs/node/platformatic')
    return [process.execPath, path.join(HERE, 'member.mjs'), installed('matrix-platformatic', from)]
  },
}

export const LIBRARIES = Object.keys(COMMANDS) as Library[]

/** Downloads and builds the clients, which can take minutes the first time. */
export function installLibraries(): void {
  for (const library of LIBRARIES) COMMANDS[library]()
}

export interface GroupMember {
  readonly child: Child
  readonly library: Library
  readonly protocol: Protocol
  /** The wall-clock time at which the member was killed with SIGKILL. */
  killedAt: number | null
}

export function startMember(
  trial: Trial,
  library: Library,
  {
    at,
    group,
    topic,
    protocol,
  }: Readonly<Record<'at' | 'group' | 'topic', string>> & {
    readonly protocol: Protocol
  },
): GroupMember {
  const [command, ...words] = COMMANDS[library]()
  const name = `${library} (${protocol})`
  const child = new Child(trial, name, command!, [...words, at, group, topic, protocol])
  return { child, library, protocol, killedAt: null }
}

export async function killMember(member: GroupMember): Promise<void> {
  await member.child.kill()
  member.killedAt = Date.now()
}

/** Returns the partitions that the member currently owns, according to its events. */
export function partitionsOf({ child }: GroupMember): Set<number> {
  const owned = new Set<number>()
  for (const { event, partitions } of child.events) {
    for (const partition of (partitions ?? []) as number[]) {
      if (event === 'assigned') owned.add(partition)
      else owned.delete(partition)
    }
  }
  return owned
}

/** Returns true if the member has received a record of the partitions that it gained last. */
export function hasResumed(member: GroupMember): boolean {
  const { child } = member
  const at = child.events.findLastIndex(({ event }) => event === 'assigned')
  const gained = child.events[at]!['partitions'] as number[]
  const received = child.events.slice(at).flatMap(({ records = [] }) => records as number[][])
  const owned = partitionsOf(member)
  if (!gained.some((partition) => owned.has(partition))) return true
  return received.some(([, partition]) => gained.includes(partition!))
}

interface Tenure {
  readonly who: string
  readonly partition: number
  readonly from: number
  to: number
}

function tenuresOf({ child, killedAt }: GroupMember): Tenure[] {
  const all: Tenure[] = []
  const open = new Map<number, Tenure>()
  for (const { event, at, partitions } of child.events) {
    for (const partition of (partitions ?? []) as number[]) {
      const known = open.get(partition)
      if (event === 'assigned' && known === undefined) {
        const to = killedAt ?? Number.POSITIVE_INFINITY
        const tenure = { who: child.name, partition, from: at as number, to }
        open.set(partition, tenure)
        all.push(tenure)
      } else if (event !== 'assigned' && known !== undefined) {
        known.to = at as number
        open.delete(partition)
      }
    }
  }
  return all
}

/** Describes each period in which two members owned the same partition. */
export function shared(members: readonly GroupMember[]): string[] {
  const all = members.flatMap(tenuresOf).sort((left, right) => left.from - right.from)
  const found: string[] = []
  for (const [i, one] of all.entries()) {
    for (const next of all.slice(i + 1)) {
      if (next.partition !== one.partition || next.from >= one.to) continue
      found.push(`${one.partition}: ${one.who} until ${one.to}, ${next.who} from ${next.from}`)
    }
  }
  return found
}

/**
 * Describes the records that were consumed again, although a later offset had been committed before
 * the partition was assigned to the consumer.
 */
export function forgotten(members: readonly GroupMember[]): string[] {
  const commits = members.flatMap(({ child }) =>
    child.of('committed').flatMap(({ at, offsets }) =>
      (offsets as [number, number][]).map(([partition, offset]) => {
        return { at: at as number, partition, offset }
      }),
    ),
  )
  const found: string[] = []
  for (const { child } of members) {
    let assigned = new Map<number, number>()
    for (const event of child.events) {
      if (event.event === 'assigned') {
        for (const partition of event['partitions'] as number[]) {
          const before = commits.filter(
            (one) => one.partition === partition && one.at < Number(event['at']),
          )
          assigned.set(partition, Math.max(0, ...before.map(({ offset }) => offset)))
        }
      }
      if (event.event !== 'records') continue
      for (const [id, partition, offset] of event['records'] as [number, number, number][]) {
        const from = assigned.get(partition) ?? 0
        if (offset < from)
          found.push(`${child.name}: ${id} at ${partition} ${offset}, committed ${from}`)
      }
    }
    assigned = new Map()
  }
  return found
}

export function idsOf(members: readonly GroupMember[]): Set<number> {
  const ids = new Set<number>()
  for (const { child } of members) {
    for (const event of child.of('records')) {
      for (const [id] of event['records'] as [number][]) ids.add(id)
    }
  }
  return ids
}
