// Tests that a pinned file is recognized on file systems whose inode numbers change.
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { pinFile } from '../../../storage/fs/node-pin.ts'
import { skipWithout } from '../../support/platform.ts'

/** Changes the results of `stat` for a path, and of `fstat` for a descriptor. */
const changed = vi.hoisted(() => ({ stat: {}, fstat: {}, errorCode: undefined }))

vi.mock('node:fs', async (original) => {
  const real = await original<typeof fs>()
  return {
    ...real,
    statSync: (name, options) => {
      if (changed.errorCode) throw Object.assign(new Error(), { code: changed.errorCode })
      return Object.assign(real.statSync(name, options), changed.stat)
    },
    fstatSync: (fd, options) => Object.assign(real.fstatSync(fd, options), changed.fstat),
  }
})

let file: string
let pinned: ReturnType<typeof pinFile>

beforeEach(() => {
  Object.assign(changed, { stat: {}, fstat: {}, errorCode: undefined })
  file = path.join(fs.mkdtempSync(path.join(tmpdir(), 'samsa-')), 'meta.properties')
  fs.writeFileSync(file, 'version=1')
  // A copy that is made within the resolution of the file system's clock would have equal times.
  fs.utimesSync(file, 1, 1)
  pinned = pinFile(file)
})

afterEach(() => {
  pinned.release()
  fs.rmSync(path.dirname(file), { recursive: true })
})

test('stays in place if a network file system gives the file another inode number', () => {
  changed.stat = { ino: -1n }
  expect(pinned.isInPlace()).toBe(true)
})

test('stays in place if OverlayFS copies it up', (context) => {
  skipWithout(context, 'inodes')
  changed.stat = changed.fstat = { ino: -1n, dev: -1n, ctimeNs: 1n }
  expect(pinned.isInPlace()).toBe(true)
})

test.each(['EIO', 'EMFILE', 'EACCES'])('stays in place if the check fails with %s', (code) => {
  changed.errorCode = code
  expect(pinned.isInPlace()).toBe(true)
})

test('is gone once it is moved away, also if another file takes its name', () => {
  fs.renameSync(file, `${file}.old`)
  expect(pinned.isInPlace()).toBe(false)
  fs.writeFileSync(file, 'version=1')
  expect(pinned.isInPlace()).toBe(false)
})
