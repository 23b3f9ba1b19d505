import { expect, test } from 'vitest'
import { textOf } from '../../base/file-text.ts'

const TEXT = '# größe\r\nnode.id=3\r\nlog.dirs=/tmp/größe\r\n'
const UTF_16 = Buffer.from(TEXT, 'utf16le')

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16 as Notepad saves it', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
  ['UTF-16 with the high bytes first', Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16()],
  ['Latin-1, as Java reads it', Buffer.from(TEXT, 'latin1')],
])('reads a file encoded in %s', (_, bytes) => {
  expect(textOf(bytes)).toBe(TEXT)
})

test.each([
  ['nothing', Buffer.alloc(0), ''],
  ['UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), undefined],
  ['UTF-16 without a byte-order mark', UTF_16, undefined],
  ['Latin-1 after the mark of UTF-8', Buffer.from('\xEF\xBB\xBFa=\xFC\n', 'latin1'), undefined],
  ['UTF-16 with a byte appended', Buffer.from([0xff, 0xfe, 0x61, 0, 0x0a]), undefined],
  ['the control characters of Latin-1', Buffer.from([0x61, 0x80]), 'a\x80'],
  ['a program', Buffer.from('\x7fELF\0\0\0\x01'), undefined],
])('does not guess an encoding for %s', (_, bytes, text) => {
  expect(textOf(bytes)).toBe(text)
})
