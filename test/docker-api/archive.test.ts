// Tests how uploaded archives are unpacked, and that bad ones are rejected.
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { decompress, filesIn } from '../../src/docker-api/archive.ts'
import { tar } from './tar.ts'

const unpacked = async (archive: Buffer, directory = '/') =>
  (await filesIn(archive, directory)).map(({ path, bytes }) => [path, String(bytes)])

test('reads files with ustar, pax and GNU names, and skips directories', async () => {
  const long = 'n'.repeat(150)
  const archive = await tar(
    { name: 'etc/', type: 'directory' },
    { name: `${long}/a.sh`, text: 'x'.repeat(512) },
    { name: long, text: 'pax' },
    { name: '././@LongLink', type: 'gnu-long-name', text: `gnu/${long}\0` },
    { name: 'short', text: 'gnu' },
    { name: 'empty' },
  )
  expect(await unpacked(archive, '/tmp')).toEqual([
    [`/tmp/${long}/a.sh`, 'x'.repeat(512)],
    [`/tmp/${long}`, 'pax'],
    [`/tmp/gnu/${long}`, 'gnu'],
    ['/tmp/empty', ''],
  ])
})

test("keeps a path with .. inside the container's root", async () => {
  expect(await unpacked(await tar({ name: '../../../a', text: '1' }), '/tmp')).toEqual([
    ['/a', '1'],
  ])
})

const valid = await tar({ name: 'a', text: 'x'.repeat(600) })

test('reads an archive that its writer has not closed, and one with extra padding', async () => {
  for (const archive of [
    valid.subarray(0, -1024),
    valid.subarray(0, -512),
    Buffer.concat([valid], 10_240),
  ]) {
    expect(await unpacked(archive)).toEqual([['/a', 'x'.repeat(600)]])
  }
})

test.for([
  ['text', Buffer.from('not an archive '.repeat(100)), 'cannot read the uploaded archive'],
  ['a truncated header', valid.subarray(0, 100), 'cannot read the uploaded archive'],
  ['truncated content', valid.subarray(0, 1000), 'truncated'],
  ['a missing block of content', valid.subarray(0, 1024), 'truncated'],
  ['a wrong checksum', Buffer.concat([Buffer.from('b'), valid.subarray(1)]), 'checksum'],
  ['a long path', await tar({ name: `${'a/'.repeat(600)}a` }), 'longer'],
  [
    'a symbolic link',
    await tar({ name: 'a', type: 'symlink', linkname: 'b' }),
    'a link or a device',
  ],
  ['a device', await tar({ name: 'a', type: 'block-device' }), 'a link or a device'],
] as const)('rejects an archive with %s', async ([, archive, reason]) => {
  await expect(filesIn(archive, '/')).rejects.toThrow(reason)
})

test('limits the unpacked size, also of a small gzipped archive', async () => {
  const archive = await tar({ name: 'zeros', text: Buffer.alloc(1_000_000) })
  const gzipped = gzipSync(archive)
  expect(decompress(gzipped, archive.length).equals(archive)).toBe(true)
  for (const upload of [archive, gzipped]) {
    expect(() => decompress(upload, archive.length - 1)).toThrow('up to 64 MiB unpacked')
  }
})

test('rejects corrupt gzip data', () => {
  expect(() => decompress(gzipSync(valid).subarray(0, 30), 10_000)).toThrow('corrupt')
})
