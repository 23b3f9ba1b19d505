import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { accelerator } from '../../base/accelerator.ts'

const built = new URL(`../../dist/${process.platform}-${process.arch}.node`, import.meta.url)

test('uses the native module if it is built, unless SAMSA_NATIVE=0', () => {
  const isWanted = process.env['SAMSA_NATIVE'] !== '0'
  expect(accelerator().isNative).toBe(isWanted && existsSync(built))
})

test('reports failure for an out-of-range batch or an invalid file descriptor', () => {
  const { checkBatch, sendFile } = accelerator()
  expect(checkBatch(Buffer.alloc(100), 50, 100)).toBe(false)
  expect(checkBatch(Buffer.alloc(100), -1, 70)).toBe(false)
  expect(sendFile(-1, -1, 0, 100)).toBe(-1)
})
