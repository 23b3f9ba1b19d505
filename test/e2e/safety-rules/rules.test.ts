// Checks that every rule in rules.ts still matches its source file and names existing test files.
import { existsSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { rules } from './rules.ts'

test('each rule stands once in its source', () => {
  for (const { name, file, text, broken, found } of rules) {
    expect(readFileSync(file, 'utf8').split(text), name).toHaveLength(2)
    expect(broken).not.toBe(text)
    expect(found.filter((path) => !existsSync(path))).toEqual([])
  }
})

// A replacement that does not compile would fail every test, so its rule would seem to be covered.
test('each replacement uses only private members that its source has', () => {
  for (const { name, file, broken } of rules) {
    const members = new Set(readFileSync(file, 'utf8').match(/#\w+/g))
    const unknown = (broken.match(/#\w+/g) ?? []).filter((member) => !members.has(member))
    expect(unknown, name).toEqual([])
  }
})
