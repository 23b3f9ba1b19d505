// Tests that bin/samsa defers V8's marking task, and restores V8's default afterwards.
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

test('changes the V8 flags only on Node 20, and only for the given time', () => {
  // The tag is a hash of V8's version and flags.
  const program = `
    const { cachedDataVersionTag: tag } = require('node:v8')
    const before = tag()
    require('./bin/first-marking.cjs').deferFirstMarking(1)
    const during = tag()
    setTimeout(() => console.log(JSON.stringify([during !== before, tag() === before])), 1)
  `
  const printed = execFileSync(process.execPath, ['--eval', program], { encoding: 'utf8' })
  expect(JSON.parse(printed)).toEqual([process.versions.node.startsWith('20.'), true])
})
