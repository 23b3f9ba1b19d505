// Writes the files of an export, with names that are valid and distinct on every platform.
import { StartFailure } from '../../../base/start-failure.ts'
import { MAX_FILE_BYTES, MAX_SEED_BYTES, MAX_SEED_RECORDS } from './seed.ts'

/** Leaves room for a suffix within the 255 bytes that file systems allow. */
const MAX_NAME_LENGTH = 200
const RESERVED_ON_WINDOWS = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i

/** Appends text to a file of the export, given its relative path. */
export type AppendToFile = (path: string, text: string) => void

export class ExportedFiles {
  readonly #append: AppendToFile
  /** The paths in lowercase, because Windows and macOS ignore case. */
  readonly #usedPaths = new Set<string>()
  /** The record files of each topic, and the size of the last one. */
  readonly #filesByTopic = new Map<string, { readonly paths: string[]; bytes: number }>()
  #bytes = 0
  #records = 0

  constructor(append: AppendToFile) {
    this.#append = append
  }

  /** Adds a file and returns its path. Throws StartFailure if the seed would be too large. */
  add(folder: string, name: string, extension: string, text: string): string {
    const path = this.#newPath(folder, name, extension)
    this.#write(path, text)
    return path
  }

  #newPath(folder: string, name: string, extension: string): string {
    const safe = name.replaceAll(/^\.|[^\w.-]/g, '_').slice(0, MAX_NAME_LENGTH)
    const stem = `${folder}/${RESERVED_ON_WINDOWS.test(safe) ? '_' : ''}${safe}`
    let path = stem + extension
    for (let n = 2; this.#usedPaths.has(path.toLowerCase()); n++) path = `${stem}-${n}${extension}`
    this.#usedPaths.add(path.toLowerCase())
    return path
  }

  /** Appends JSON Lines to a topic's file, and starts another if it would be too large. */
  addLines(topic: string, lines: readonly string[]): void {
    this.#records += lines.length
    if (this.#records > MAX_SEED_RECORDS) throw tooLarge(`${MAX_SEED_RECORDS} records`)
    const files = this.#filesByTopic.get(topic) ?? { paths: [], bytes: Infinity }
    this.#filesByTopic.set(topic, files)
    let text = ''
    for (const line of lines) {
      const size = Buffer.byteLength(line)
      if (files.bytes + size > MAX_FILE_BYTES) {
        if (text !== '') this.#write(files.paths.at(-1)!, text)
        files.paths.push(this.#newPath('records', topic, '.jsonl'))
        files.bytes = 0
        text = ''
      }
      files.bytes += size
      text += line
    }
    if (text !== '') this.#write(files.paths.at(-1)!, text)
  }

  /** Returns the path of a topic's record file, or a list if it has several. */
  pathsOf(topic: string): string | readonly string[] | undefined {
    const paths = this.#filesByTopic.get(topic)?.paths ?? []
    return paths.length > 1 ? paths : paths[0]
  }

  #write(path: string, text: string): void {
    this.#bytes += Buffer.byteLength(text)
    if (this.#bytes > MAX_SEED_BYTES) throw tooLarge(`${MAX_SEED_BYTES >> 20} MiB`)
    this.#append(path, text)
  }
}

export function tooLarge(limit: string): StartFailure {
  return new StartFailure(
    `The export exceeds the limit of ${limit} for a seed folder. ` +
      'Run samsa export with --max to export fewer records, or with --topic for fewer topics.',
  )
}
