// Collects the files of an export, with names that are valid and distinct on every platform.
import { StartFailure } from '../../config/start-failure.ts'
import { MAX_FILE_BYTES, MAX_SEED_BYTES } from './seed.ts'

/** Leaves room for a suffix within the 255 bytes that file systems allow. */
const MAX_NAME_LENGTH = 200
const RESERVED_ON_WINDOWS = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i

export class ExportedFiles {
  /** The text of each file, by its relative path. */
  readonly texts = new Map<string, string>()
  /** The paths in lowercase, because Windows and macOS ignore case. */
  readonly #taken = new Set<string>()
  #bytes = 0

  /** Adds a file and returns its path. Throws StartFailure if the seed would be too large. */
  add(folder: string, name: string, extension: string, text: string): string {
    const bytes = Buffer.byteLength(text)
    this.#bytes += bytes
    if (this.#bytes > MAX_SEED_BYTES) throw tooLarge(`${MAX_SEED_BYTES >> 20} MiB`)
    const safe = name.replaceAll(/^\.|[^\w.-]/g, '_').slice(0, MAX_NAME_LENGTH)
    const stem = `${folder}/${RESERVED_ON_WINDOWS.test(safe) ? '_' : ''}${safe}`
    let path = stem + extension
    for (let n = 2; this.#taken.has(path.toLowerCase()); n++) path = `${stem}-${n}${extension}`
    this.#taken.add(path.toLowerCase())
    this.texts.set(path, text)
    return path
  }

  /** Adds the JSON Lines of a topic. Returns a path, or several if one file would be too large. */
  addLines(topic: string, lines: readonly string[]): string | string[] {
    const paths: string[] = []
    let [from, bytes] = [0, 0]
    for (let i = 0; i <= lines.length; i++) {
      const size = i < lines.length ? Buffer.byteLength(lines[i]!) : Infinity
      bytes += size
      if (bytes <= MAX_FILE_BYTES || i === from) continue
      paths.push(this.add('records', topic, '.jsonl', lines.slice(from, i).join('')))
      ;[from, bytes] = [i, size]
    }
    return paths.length === 1 ? paths[0]! : paths
  }
}

export function tooLarge(limit: string): StartFailure {
  return new StartFailure(
    `The export exceeds the limit of ${limit} for a seed folder. ` +
      'Run samsa export with --max to export fewer records, or with --topic for fewer topics.',
  )
}
