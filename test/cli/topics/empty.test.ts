import { expect, test } from 'vitest'
import { Terminal } from '../terminal.ts'

test('empty deletes the records of all partitions, and keeps the topic', async () => {
  const terminal = await Terminal.open()
  await terminal.run('topics create a b --partitions 2 --config retention.ms=60000000')
  for (const place of ['a --partition 0', 'a --partition 1', 'b'])
    await terminal.run(`produce ${place}`, 'x\n')
  await terminal.run('groups reset g --topic a --to-earliest')
  expect(await terminal.run('topics empty a')).toEqual({ code: 0, out: 'emptied a\n', error: '' })
  expect((await terminal.run('consume a b --from-beginning')).out).toBe('x\n')
  const { out } = await terminal.run('topics describe a')
  expect(out).toMatch(/retention.ms=60000000(\n.*start 1 {2}end 1 {2}count 0){2}/)
  // Deleted records are no lag.
  expect(JSON.parse((await terminal.run('groups --json')).out).lag).toBe(0)
})

test('empty fails for a missing or compacted topic, and empties the others', async () => {
  const terminal = await Terminal.open()
  await terminal.run('topics create compacted --config cleanup.policy=compact')
  for (const topic of ['compacted', 'a']) await terminal.run(`produce ${topic} --key k`, 'x\n')
  const { code, out, error } = await terminal.run('topics empty missing compacted a')
  expect([code, out]).toEqual([1, 'emptied a\n'])
  expect(error).toMatch(/Topic missing does not exist.*cleanup.policy=compact/)
  expect((await terminal.run('consume compacted --from-beginning')).out).toBe('x\n')
  expect((await terminal.run('topics')).out).toBe('a\ncompacted\n')
})
