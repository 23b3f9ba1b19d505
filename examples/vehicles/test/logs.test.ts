// Tests how log lines become documents.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { splitLines, toDocument } from '../src/logs.ts'

test('leaves an incomplete line for the next read', () => {
  assert.deepEqual(splitLines(Buffer.from('one\n\ntwo\nthr'), 100), {
    lines: [
      { position: 100, text: 'one' },
      { position: 105, text: 'two' },
    ],
    end: 109,
  })
})

test('gives a redelivered line the same ID, and a line of the next run another', () => {
  const line = { run: 'first', position: 0, time: 1, text: 'started' }
  const { id } = toDocument('broker', line)
  assert.equal(toDocument('broker', { ...line, time: 2 }).id, id)
  assert.notEqual(toDocument('broker', { ...line, run: 'second' }).id, id)
})
