import { expect, test } from 'vitest'
import { type Evictable, SecondChance } from '../../../storage/segment/second-chance.ts'

class Thing implements Evictable {
  used = false
  readonly name: string
  readonly #gone: string[]
  readonly #keeps: 'nothing' | 'unless told' | 'always'

  constructor(name: string, gone: string[], keeps: 'nothing' | 'unless told' | 'always') {
    this.name = name
    this.#gone = gone
    this.#keeps = keeps
  }

  evict(insists: boolean): boolean {
    if (this.#keeps === 'always' || (this.#keeps === 'unless told' && !insists)) return false
    this.#gone.push(this.name)
    return true
  }
}

function row(text: string): { things: Thing[]; list: SecondChance<Thing>; gone: string[] } {
  const gone: string[] = []
  const list = new SecondChance<Thing>()
  const keeps = { n: 'nothing', u: 'unless told', a: 'always' } as const
  const things = Array.from(text, (letter, i) => {
    const thing = new Thing(String(i), gone, keeps[letter as 'n' | 'u' | 'a'])
    list.add(thing)
    return thing
  })
  return { things, list, gone }
}

test('evicts the oldest entries first, and only as many as requested', () => {
  const { list, gone } = row('nnnn')
  expect(list.evict(2)).toBe(2)
  expect(gone).toEqual(['0', '1'])
  expect(list.size).toBe(2)
})

test('gives a recently used entry a second chance', () => {
  const { things, list, gone } = row('nnnn')
  things[0]!.used = things[1]!.used = true
  expect(list.evict(1)).toBe(1)
  expect(list.evict(2)).toBe(2)
  expect(gone).toEqual(['2', '3', '0'])
})

test('evicts the oldest entry if all were used', () => {
  const { things, list, gone } = row('nnn')
  for (const thing of things) thing.used = true
  expect(list.evict(1)).toBe(1)
  expect(gone).toEqual(['0'])
})

test('evicts expensive entries last, and never entries that are in use', () => {
  const { list, gone } = row('auna')
  expect(list.evict(1)).toBe(1)
  expect(gone).toEqual(['2'])
  expect(list.evict(5)).toBe(1)
  expect(gone).toEqual(['2', '1'])
  expect(list.evict(1)).toBe(0)
  expect(list.size).toBe(2)
})
