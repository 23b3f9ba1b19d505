// What producers were promised, and what a consumer that starts at the beginning finds: the comparison behind
// the crash check. The reader is kcat, so that no code of ours is on both sides.
import { hostPort } from '../apache/apache.ts'
import type { Cluster } from '../apache/cluster.ts'
import { runProgram } from '../kit/program.ts'
import type { Child } from './child.ts'
import type { Login } from './secured.ts'

/** A record's number, and where it was said to be or was found. */
export type Entry = readonly [id: number, partition: number, offset: number | typeof IMPLIED]

/** In place of an offset: librdkafka acknowledged a batch by itself, because a later one of the
 * partition succeeded while it waited for its retry. It does so against Apache Kafka too. A broker's
 * answer without an offset is not this case, and fails the comparison. */
export const IMPLIED = 'implied'

function isAt([, partition, offset]: Entry, place: string | undefined): boolean {
  if (offset === IMPLIED) return place?.startsWith(`${partition} `) === true
  return place === `${partition} ${offset}`
}

export interface Findings {
  readonly missing: string[]
  readonly twice: string[]
  readonly disordered: string[]
}

/** What was read of a producer so far: a long run asks for it many times a second. */
const readSoFar = new WeakMap<Child, { events: number; entries: Entry[] }>()

export function acknowledged(producer: Child): readonly Entry[] {
  const found = readSoFar.get(producer) ?? { events: 0, entries: [] }
  readSoFar.set(producer, found)
  for (const { event, records } of producer.events.slice(found.events)) {
    if (event === 'acknowledged') found.entries.push(...(records as Entry[]))
  }
  found.events = producer.events.length
  return found.entries
}

/** All records of a topic, in the order of each partition; the number is the value or a header. */
export function stored(
  broker: Pick<Cluster, 'bootstrap'> & { readonly login?: Login | undefined },
  topic: string,
  number: 'value' | 'header',
): Entry[] {
  // Its patience with a machine that has other work is 5 s unless it is told.
  const properties = Object.entries(broker.login?.properties ?? {})
  const login = properties.flatMap(([name, value]) => ['-X', `${name}=${value}`])
  const at = ['-b', hostPort(broker.bootstrap), ...login]
  const args = [...at, '-m', '60', '-C', '-t', topic, '-e', '-q']
  const what = number === 'value' ? '%s' : '%h'
  const printed = runProgram('kcat', [
    ...args,
    '-o',
    'beginning',
    '-f',
    `${what} %p %o\n`,
  ]).trimEnd()
  if (printed === '') return []
  return printed.split('\n').map((line) => {
    const [id, partition, offset] = line.replace('id=', '').split(' ').map(Number)
    return [id!, partition!, offset!]
  })
}

/** Of a topic that keeps everything: each promised record is in its place, once, in order. */
export function compare(promised: readonly Entry[], found: readonly Entry[]): Findings {
  const places = new Map<number, string>()
  const twice: string[] = []
  const disordered: string[] = []
  const last = new Map<number, number>()
  for (const [id, partition, offset] of found) {
    if (places.has(id)) twice.push(`${id} at ${places.get(id)!} and ${partition} ${offset}`)
    places.set(id, `${partition} ${offset}`)
    const before = last.get(partition) ?? -1
    if (id < before) disordered.push(`${id} behind ${before} in ${partition}`)
    last.set(partition, id)
  }
  const missing = promised
    .filter((entry) => !isAt(entry, places.get(entry[0])))
    .map(([id, partition, offset]) => `${id} at ${partition} ${offset}, now ${places.get(id)}`)
  return { missing, twice, disordered }
}

/** Keys of one record each, the first ones: every later compaction has to keep them. */
const KEYS_WRITTEN_ONCE = 50

/** As ledger.py draws them. */
function keyOf(id: number, keys: number): number {
  return id < KEYS_WRITTEN_ONCE ? keys + id : (id * 7919) % keys
}

function isTombstone(id: number): boolean {
  return id % 10 === 3
}

/** Of a compacted topic: of each key nothing older stands behind the last promised record, which is
 * there, unless it is a tombstone that has gone with all before it. */
export function compareKeys(
  promised: readonly Entry[],
  found: readonly Entry[],
  keys: number,
): Findings {
  const entries = new Map(promised.map((entry) => [entry[0], entry]))
  const newest = new Map<number, number>()
  const twice: string[] = []
  const disordered: string[] = []
  const missing: string[] = []
  const inPlace = new Set<number>()
  const elsewhere = new Map<number, string>()
  for (const [id, partition, offset] of found) {
    const key = keyOf(id, keys)
    const before = newest.get(key) ?? -1
    if (id === before) twice.push(`${id} of key ${key}`)
    if (id < before) disordered.push(`${id} of key ${key} behind ${before}`)
    newest.set(key, Math.max(id, before))
    const place = `${partition} ${offset}`
    const entry = entries.get(id)
    if (entry === undefined) continue
    if (isAt(entry, place)) inPlace.add(id)
    else elsewhere.set(id, place)
  }
  // One that stands in its place too follows it or a newer one, which is told above.
  for (const [id, place] of elsewhere) {
    const [, partition, offset] = entries.get(id)!
    if (!inPlace.has(id)) missing.push(`${id} at ${partition} ${offset}, now ${place}`)
  }
  const last = new Map<number, number>()
  for (const [id] of promised) {
    const key = keyOf(id, keys)
    last.set(key, Math.max(id, last.get(key) ?? -1))
  }
  for (const [key, id] of last) {
    const there = newest.get(key)
    const isGone = there === undefined && isTombstone(id)
    if (!isGone && (there ?? -1) < id) missing.push(`${id} of key ${key}, the last is ${there}`)
  }
  return { missing, twice, disordered }
}
