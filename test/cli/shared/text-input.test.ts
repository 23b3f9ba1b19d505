import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { utf8Input } from '../../../src/cli/shared/text-input.ts'

const TEXT = Buffer.from('é😀\n')
const UTF_16 = Buffer.from('\uFEFFé😀\n', 'utf16le')

async function read(bytes: Buffer, chunkBytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += chunkBytes)
    chunks.push(bytes.subarray(at, at + chunkBytes))
  return Buffer.concat(await Readable.from(utf8Input(Readable.from(chunks))).toArray())
}

test.each([
  ['UTF-8', Buffer.concat([Buffer.from('\uFEFF'), TEXT])],
  ['UTF-16', UTF_16],
  ['UTF-16, high bytes first', Buffer.from(UTF_16).swap16()],
])('reads %s with a byte order mark, however it is split', async (_, bytes) => {
  for (const size of [1, 2, 3, 100]) expect(await read(bytes, size)).toEqual(TEXT)
})

test.each(['', 'ff', 'efbb', 'e90a', '0000000001020a', '610062000a00', '61efbbbf'])(
  'passes the bytes "%s" unchanged',
  async (hex) => {
    for (const size of [1, 100]) {
      expect((await read(Buffer.from(hex, 'hex'), size)).toString('hex')).toBe(hex)
    }
  },
)

test.each(['\n', 'a\n'])('yields the line %j before more input arrives', async (line) => {
  const input = new Readable({ read: () => undefined })
  input.push(line)
  expect(String((await utf8Input(input).next()).value)).toBe(line)
})
