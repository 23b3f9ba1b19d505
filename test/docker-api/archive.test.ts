// Tests how uploaded archives are unpacked, and that bad ones are rejected.
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { decompress, filesIn } from '../../src/docker-api/archive.ts'
import { tar } from './tar.ts'

const unpacked = (archive: Buffer, directory = '/') =>
  filesIn(archive, directory).map(({ path, bytes }) => [path, String(bytes)])

test('reads files with ustar, pax and GNU names, and skips directories', () => {
  const long = 'n'.repeat(150)
  const archive = tar(
    { name: 'etc/', type: '5' },
    { name: 'a.sh', prefix: 'etc', text: 'x'.repeat(512) },
    { name: 'PaxHeader', type: 'x', text: `13 mtime=1.5\n160 path=${long}\n` },
    { name: 'short', text: 'pax' },
    { name: '././@LongLink', type: 'L', text: `gnu/${long}\0` },
    { name: 'short', text: 'gnu' },
    { name: 'empty' },
  )
  expect(unpacked(archive, '/tmp')).toEqual([
    ['/tmp/etc/a.sh', 'x'.repeat(512)],
    [`/tmp/${long}`, 'pax'],
    [`/tmp/gnu/${long}`, 'gnu'],
    ['/tmp/empty', ''],
  ])
})

test("keeps a path with .. inside the container's root", () => {
  expect(unpacked(tar({ name: '../../../a', text: '1' }), '/tmp')).toEqual([['/a', '1']])
})

const valid = tar({ name: 'a', text: 'x'.repeat(600) })

test.for([
  ['text', Buffer.from('not an archive '.repeat(100)), 'a header is invalid'],
  ['a truncated header', valid.subarray(0, 100), 'truncated'],
  ['truncated content', valid.subarray(0, 1000), 'truncated'],
  ['a wrong checksum', Buffer.concat([Buffer.from('b'), valid.subarray(1)]), 'checksum'],
  ['a size beyond the end', tar({ name: 'a', size: '77777777777' }), 'truncated'],
  ['a negative size', tar({ name: 'a', size: '-0000001000' }), 'a header is invalid'],
  ['an empty pax record', tar({ name: 'p', type: 'x', text: '0 path=a\n' }), 'pax header'],
  ['an overlong pax record', tar({ name: 'p', type: 'x', text: '99 path=a\n' }), 'pax header'],
  ['a long path', tar({ name: 'l', type: 'L', text: 'a/'.repeat(600) }, { name: 'a' }), 'longer'],
  ['a symbolic link', tar({ name: 'a', type: '2' }), 'a link or a device'],
  ['a sparse file', tar({ name: 'a', type: 'S' }), 'a link or a device'],
] as const)('rejects an archive with %s', ([, archive, reason]) => {
  expect(() => filesIn(archive, '/')).toThrow(reason)
})

test('limits the unpacked size, also of a small gzipped archive', () => {
  const archive = tar({ name: 'zeros', text: Buffer.alloc(1_000_000) })
  const gzipped = gzipSync(archive)
  expect(decompress(gzipped, archive.length).equals(archive)).toBe(true)
  for (const upload of [archive, gzipped]) {
    expect(() => decompress(upload, archive.length - 1)).toThrow('up to 64 MiB unpacked')
  }
})

test('rejects corrupt gzip data', () => {
  expect(() => decompress(gzipSync(valid).subarray(0, 30), 10_000)).toThrow('corrupt')
})
