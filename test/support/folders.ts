// Copies, empties and restores a folder of a stopped broker in memory, as its user would.
import type { FileSystem } from '../../storage/fs/fs.ts'
import { readFile, writeFile } from '../../storage/fs/whole-file.ts'

export type FolderCopy = ReadonlyMap<string, Buffer>

export function copyFolder(fs: FileSystem, path: string): FolderCopy {
  const names = fs.stat(path) === undefined ? [] : fs.readdir(path)
  const files = names.filter((name) => fs.stat(`${path}/${name}`)!.kind !== 'directory')
  return new Map(files.map((name) => [name, Buffer.from(readFile(fs, `${path}/${name}`)!)]))
}

export function deleteFolder(fs: FileSystem, path: string): void {
  if (fs.stat(path) === undefined) return
  for (const name of fs.readdir(path)) fs.unlink(`${path}/${name}`)
  fs.rmdir(path)
}

/** Replaces the folder's content with the copy. Without a copy, the folder is left empty. */
export function replaceFolder(fs: FileSystem, path: string, copy: FolderCopy = new Map()): void {
  deleteFolder(fs, path)
  fs.mkdir(path)
  for (const [name, bytes] of copy) writeFile(fs, `${path}/${name}`, bytes)
}

/** Like `copyFolder`, with all subfolders. The keys are the folders' paths. */
export function copyTree(fs: FileSystem, path: string): ReadonlyMap<string, FolderCopy> {
  const below = subfolders(fs, path).flatMap((folder) => [...copyTree(fs, folder)])
  return new Map([[path, copyFolder(fs, path)], ...below])
}

export function replaceTree(
  fs: FileSystem,
  path: string,
  copy: ReadonlyMap<string, FolderCopy>,
): void {
  deleteTree(fs, path)
  for (const [folder, files] of copy) replaceFolder(fs, folder, files)
}

function deleteTree(fs: FileSystem, path: string): void {
  for (const folder of subfolders(fs, path)) deleteTree(fs, folder)
  deleteFolder(fs, path)
}

function subfolders(fs: FileSystem, path: string): string[] {
  const entries = fs.readdir(path).map((name) => `${path}/${name}`)
  return entries.filter((entry) => fs.stat(entry)!.kind === 'directory')
}
