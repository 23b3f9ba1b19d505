// Compares the records that were acknowledged to producers with those that a consumer reads from
// the beginning, for the crash check. The consumer is kcat, so that the comparison does not depend
// on Samsa's own client.
import { hostPort } from '../apache-kafka/apache.ts'
import type { Cluster } from '../apache-kafka/cluster.ts'
import { runProgram } from '../../support/program.ts'
import type { Child } from './child.ts'
import type { Login } from './secured.ts'

/** A record's ID, and the partition and offset at which it was acknowledged or found. */
export type Entry = readonly [id: number, partition: number, offset: number | typeof IMPLIED]

/**
 * Replaces the offset when librdkafka acknowledged a batch itself, because a later batch for the
 * partition succeeded while this one was waiting for a retry. It does the same against Apache
 * Kafka. A broker response without an offset is a different case, and fails the comparison.
 */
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

/**
 * Caches the entries parsed so far for each producer, because a long run requests them many times a
 * second.
 */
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

/**
 * Reads all records of a topic, in order within each partition. `number` says whether the record's
 * ID is in its value or in a header.
 */
export function stored(
  broker: Pick<Cluster, 'bootstrap'> & { readonly login?: Login | undefined },
  topic: string,
  number: 'value' | 'header',
): Entry[] {
  // `-m 60` raises kcat's metadata timeout from 5 s, which is too short on a busy machine.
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

/**
 * Checks a topic that retains everything: each acknowledged record must be at its offset, exactly
 * once and in order.
 */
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

/** The first records each have a unique key, so every compaction must keep them. */
const KEYS_WRITTEN_ONCE = 50

/** Returns a record's key. This must match ledger.py. */
function keyOf(id: number, keys: number): number {
  return id < KEYS_WRITTEN_ONCE ? keys + id : (id * 7919) % keys
}

function isTombstone(id: number): boolean {
  return id % 10 === 3
}

/**
 * Checks a compacted topic. For each key, the last acknowledged record (or a newer one) must be
 * present, and no older record may follow it. The exception is a tombstone, which may have been
 * removed along with all earlier records.
 */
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
  // A record that is also at its correct offset has already been reported above, as a duplicate or
  // as out of order.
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
