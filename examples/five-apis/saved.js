// For --verify: succeeds when the worker has saved that both of its connectors are through with their files.
//   saved.js PHONE-FILE BOARD-FILE
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'

const [phone, board] = process.argv.slice(2).map((file) => readFileSync(file, 'utf8'))
const saved = async (connector) => {
  const answer = await fetch(`${process.env.CONNECT}/connectors/${connector}/offsets`)
  return (await answer.json()).offsets[0].offset
}
assert.deepEqual(await saved('phone'), { position: phone.length })
assert.deepEqual(await saved('board'), { kafka_offset: board.split('\n').length - 1 })
