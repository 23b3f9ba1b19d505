// The seeded choices of a generated test.
import { randomBelow, randomOf } from '../../../base/random.ts'

export type Draw = ReturnType<typeof drawFor>

export function drawFor(test: string, seed: number, maxHandlerMs: number) {
  const random = randomOf(seed, test)
  const between = (min: number, max: number) => min + randomBelow(random, max - min + 1)
  let count = 0
  return {
    between,
    chance: (probability: number) => random.float() < probability,
    pick: <const Item>(items: readonly Item[]): Item => items[between(0, items.length - 1)],
    /** Returns input records. Each value has a unique ID and the handler's two pauses. */
    orders: (length: number, inPartition?: number) =>
      Array.from({ length }, () => {
        const partition = inPartition ?? between(0, 1)
        const totalMs = between(0, maxHandlerMs)
        const firstMs = [0, totalMs, between(0, totalMs)][between(0, 2)]
        const id = `${test}${seed}-${count++}-p${partition}`
        return { partition, value: `${id}:${firstMs}:${totalMs - firstMs}` }
      }),
  }
}
