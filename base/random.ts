// The injected Random interface. The broker takes its randomness (ids, jitter, eviction) from here,
// so that a seed reproduces a run. Apart from code that generates keys and certificates, only this
// file may use the process's own sources of randomness.
import { randomBytes } from 'node:crypto'

export interface Random {
  /** Returns a uniformly distributed integer in [0, 2^32). */
  uint32(): number
  /** Returns a uniformly distributed number in [0, 1). */
  float(): number
  /** Returns a new array of random bytes, owned by the caller. */
  bytes(length: number): Uint8Array
}

export function systemRandom(): Random {
  return {
    uint32: () => randomBytes(4).readUInt32LE(0),
    float: () => randomBytes(4).readUInt32LE(0) / 2 ** 32,
    bytes: (length) => randomBytes(length),
  }
}

/** Returns a seeded splitmix32 generator, identical on every machine. Do not use it for secrets. */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0
  function uint32(): number {
    state = (state + 0x9e3779b9) >>> 0
    let mixed = state
    mixed = Math.imul(mixed ^ (mixed >>> 16), 0x21f0aaad)
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97)
    return (mixed ^ (mixed >>> 15)) >>> 0
  }
  return {
    uint32,
    float: () => uint32() / 2 ** 32,
    bytes(length) {
      const out = Buffer.allocUnsafe(length)
      for (let i = 0; i < length; i++) out[i] = uint32() & 0xff
      return out
    },
  }
}

/** Uniform integer in [0, bound). */
export function randomBelow(random: Random, bound: number): number {
  return Math.floor(random.float() * bound)
}

/** Returns a generator for one actor of a simulation, unaffected by what other actors draw. */
export function randomOf(seed: number, actor: string): Random {
  let hash = 0x811c9dc5 ^ seed
  for (let i = 0; i < actor.length; i++) hash = Math.imul(hash ^ actor.charCodeAt(i), 0x01000193)
  return seededRandom(hash)
}

/** Returns a uniformly shuffled copy of the items. */
export function shuffled<Item>(random: Random, items: readonly Item[]): Item[] {
  const order = [...items]
  for (let i = order.length - 1; i > 0; i--) {
    const other = randomBelow(random, i + 1)
    const item = order[i]!
    order[i] = order[other]!
    order[other] = item
  }
  return order
}
