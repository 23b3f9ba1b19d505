// Runs prepare-image in a folder, and compares the result with the paths that `samsa compose` expects.
import { cpSync, lstatSync, mkdirSync, readdirSync, readlinkSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import {
  FOLDER_LINKS,
  IMAGE_FILES,
  PACKAGE_FOLDER,
  WRITABLE_FOLDERS,
  withoutLinks,
} from '../../src/cli/compose/image-paths.ts'
import { skipWithout } from '../support/platform.ts'
import { root } from '../support/source-tree.ts'
import { ImageRoot } from './image-root.ts'

test('the lists of `samsa compose` have exactly the paths of the image', async (context) => {
  skipWithout(context, 'container tools')
  const image = new ImageRoot({
    '/usr/bin/chown': '#!/bin/sh\necho "/$3"',
    '/usr/local/bin/samsa': '',
  })
  const at = (file: string) => image.path + file
  symlinkSync('usr/bin', at('/bin'))
  for (const folder of ['/opt', '/home/node']) mkdirSync(at(folder), { recursive: true })
  cpSync(path.join(root, 'docker/bin'), at('/usr/local/bin'), { recursive: true })
  cpSync(path.join(root, 'config'), at(`${PACKAGE_FOLDER}/config`), { recursive: true })
  for (const name of readdirSync(path.join(root, 'bin')).filter((one) => one.endsWith('.sh'))) {
    image.write(`${PACKAGE_FOLDER}/bin/${name}`, '')
  }

  const { status, stdout: owned } = await image.run(['prepare-image'])
  expect(status).toBe(0)
  const isFolder = (file: string) => lstatSync(at(file)).isDirectory()
  const below = (folder: string): string[] =>
    readdirSync(at(folder))
      .map((name) => `${folder}/${name}`)
      .flatMap((file) => [file, ...(isFolder(file) ? below(file) : [])])
  const targetOf = (file: string) =>
    lstatSync(at(file)).isSymbolicLink()
      ? withoutLinks(path.resolve(path.dirname(file), readlinkSync(at(file))))
      : file
  const entries = below('').filter(
    (file) => !isFolder(file) && !/^\/usr\/bin\/(sh|chown)$/.test(file),
  )
  const links = entries.filter((file) => isFolder(targetOf(file)))
  const writable = owned
    .trim()
    .split('\n')
    .flatMap((folder) => [folder, ...below(folder)])
  expect(entries.filter((file) => !links.includes(file)).sort()).toEqual(IMAGE_FILES.toSorted())
  expect(Object.fromEntries(links.map((file) => [file, targetOf(file)]))).toEqual(FOLDER_LINKS)
  expect(writable.filter(isFolder).sort()).toEqual(WRITABLE_FOLDERS.toSorted())
})
