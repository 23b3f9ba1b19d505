// Used by --verify. Succeeds if both connectors have committed offsets for everything in their files.
//   saved.js PHONE-FILE BOARD-FILE
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'

const [phone, board] = process.argv.slice(2).map((file) => readFileSync(file, 'utf8'))
const saved = async (connector) => {
  const response = await fetch(`${process.env.CONNECT}/connectors/${connector}/offsets`)
  return (await response.json()).offsets[0].offset
}
assert.deepEqual(await saved('phone'), { position: phone.length })
assert.deepEqual(await saved('board'), { kafka_offset: board.split('\n').length - 1 })
