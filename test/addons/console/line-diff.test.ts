import { expect, test } from 'vitest'
import { diffLines, foldUnchanged } from '../../../src/addons/console/page/schemas/line-diff.ts'

const SIGNS = { same: ' ', added: '+', removed: '-' }

function diff(before: string, after: string): string[] {
  return diffLines(before, after).map(({ kind, text }) => SIGNS[kind] + text)
}

function numbered(length: number, prefix = ''): string[] {
  return Array.from({ length }, (_, n) => `${prefix}${n}`)
}

test('lists a removed line before the line that replaces it', () => {
  expect(diff('a\nb\nc', 'a\nx\nc\nd')).toEqual([' a', '-b', '+x', ' c', '+d'])
})

test('does not mark a line that only gained a trailing comma', () => {
  expect(diff('[\n1\n]', '[\n1,\n2\n]')).toEqual([' [', ' 1,', '+2', ' ]'])
})

test('finds a shortest diff for every pair of short texts', () => {
  const texts = Array.from({ length: 30 }, (_, n) => (n + 2).toString(2).slice(1).split(''))
  const common = (a: string[], b: string[]): number => {
    if (a.length === 0 || b.length === 0) return 0
    if (a[0] === b[0]) return 1 + common(a.slice(1), b.slice(1))
    return Math.max(common(a.slice(1), b), common(a, b.slice(1)))
  }
  for (const before of texts) {
    for (const after of texts) {
      const lines = diffLines(before.join('\n'), after.join('\n'))
      const without = (kind) => lines.filter((line) => line.kind !== kind).map(({ text }) => text)
      expect([without('added'), without('removed'), lines.length]).toEqual([
        before,
        after,
        before.length + after.length - common(before, after),
      ])
    }
  }
})

test('folds the unchanged lines between two distant changes in a long text', () => {
  const before = numbered(20_000)
  const after = before.with(2, 'x').with(19_000, 'y')
  const sections = foldUnchanged(diffLines(before.join('\n'), after.join('\n')))
  expect(sections.map(({ isFolded, lines }) => [isFolded, lines.length])).toEqual([
    [false, 10],
    [true, 18_985],
    [false, 14],
    [true, 993],
  ])
})

test('replaces all lines if there are too many edits', () => {
  const [before, after] = [numbered(1100, 'a'), numbered(1100, 'b')]
  expect(diff(before.join('\n'), after.join('\n'))).toEqual([
    ...before.map((line) => `-${line}`),
    ...after.map((line) => `+${line}`),
  ])
})
