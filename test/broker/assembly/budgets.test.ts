import { expect, test } from 'vitest'
import { descriptorShares } from '../../../src/broker/assembly/budgets.ts'

test('files get half of the descriptors that Node leaves, and connections the rest', () => {
  expect(descriptorShares(256, null)).toEqual({ files: 96, connections: 96 })
  expect(descriptorShares(1024, null)).toEqual({ files: 480, connections: 480 })
})

test('no more files than are useful are open, and sockets may have what is left', () => {
  expect(descriptorShares(1_048_576, null)).toEqual({ files: 8192, connections: 1_040_320 })
  expect(descriptorShares(Infinity, null)).toEqual({ files: 8192, connections: Infinity })
})

test('a configured number of files takes from connections', () => {
  expect(descriptorShares(1024, 900)).toEqual({ files: 900, connections: 60 })
})

test('with next to nothing both get a few', () => {
  expect(descriptorShares(64, null)).toEqual({ files: 16, connections: 16 })
})
