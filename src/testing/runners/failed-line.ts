// Finds the line of a test file at which a test has failed.
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { FailedLine } from '../../addons/trace/document.ts'

const FRAME = /^\s+at (?:async )?(?:[^(]* \((.+):(\d+):\d+\)|(.+):(\d+):\d+)$/gm

/** Returns the innermost frame of a JavaScript stack whose path ends with `testFile`. */
export function lineInStack(stack: unknown, testFile: string): FailedLine | undefined {
  if (typeof stack !== 'string') return undefined
  const slashed = (file: string): string => `/${file.replaceAll('\\', '/')}`
  const end = slashed(testFile).replace(/^(\/\.\.)+/, '')
  for (const frame of stack.matchAll(FRAME)) {
    const file = pathOf(frame[1] ?? frame[3]!)
    // A library may have a file of the same name, such as test.js.
    if (slashed(file).includes('/node_modules/') && !end.includes('/node_modules/')) continue
    if (slashed(file).endsWith(end)) return { file, line: Number(frame[2] ?? frame[4]) }
  }
  return undefined
}

/** Adds the text of the line if the file is readable, and makes its path relative. */
export function withCode(fs: FileSystem, { file, line }: FailedLine): FailedLine {
  const place = { file: path.relative('.', file), line }
  try {
    const code = readFile(fs, file)?.toString().split('\n')[line - 1]?.trim()
    return code ? { ...place, code } : place
  } catch {
    return place
  }
}

function pathOf(place: string): string {
  try {
    return fileURLToPath(place)
  } catch {
    return place
  }
}
