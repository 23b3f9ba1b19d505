import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { pack, unpackReleasedData } from './archives.ts'
import { writeTarGz } from './tar.ts'

const archiveOf = (...names: string[]) =>
  writeTarGz(names.map((name) => ({ name, bytes: Buffer.from(name), isExecutable: false })))

async function unpacked(...names: string[]) {
  const root = fs.mkdtempSync(path.join(tmpdir(), 'samsa-archives-'))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  const data = path.join(root, 'test/release/abc/data')
  fs.mkdirSync(path.dirname(data), { recursive: true })
  fs.writeFileSync(`${data}.tar.gz`, await archiveOf(...names))
  await unpackReleasedData(root)
  return { root, data }
}

test('packing an unpacked directory gives the same archive', async () => {
  const { data } = await unpacked('data/a/b', 'data/c')
  expect(fs.readFileSync(await pack(data))).toEqual(await archiveOf('data/a/b', 'data/c'))
})

test('a changed archive replaces the old files', async () => {
  const { root, data } = await unpacked('data/a/b', 'data/c')
  fs.writeFileSync(`${data}.tar.gz`, await archiveOf('data/d'))
  await unpackReleasedData(root)
  expect(fs.readdirSync(data)).toEqual(['d'])
})

test('a deleted directory is unpacked again', async () => {
  const { root, data } = await unpacked('data/a')
  fs.rmSync(data, { recursive: true })
  await unpackReleasedData(root)
  expect(fs.readFileSync(path.join(data, 'a'), 'utf8')).toBe('data/a')
})

test('rejects a file outside the directory, and the next run repairs the partial result', async () => {
  const { root, data } = await unpacked('data/a')
  fs.writeFileSync(`${data}.tar.gz`, await archiveOf('data/b', 'other/c'))
  await expect(unpackReleasedData(root)).rejects.toThrow('has a file outside it: other/c')
  fs.writeFileSync(`${data}.tar.gz`, await archiveOf('data/a'))
  await unpackReleasedData(root)
  expect(fs.readdirSync(data)).toEqual(['a'])
})
