// Remembers the producer IDs and schema IDs that a project's brokers have given out. Applications
// keep running, with their IDs, through a reset or a restart in memory. If an ID got a second
// meaning, the broker would drop records as duplicates, and consumers would misread values.
//
// The files are in samsa-data even if the records are not, and a reset leaves them.
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import { USED_PRODUCER_IDS, USED_SCHEMA_IDS } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import type { IdJournal } from '../../addons/registry/id-journal.ts'
import type { UsedProducerIds } from '../../broker/broker.ts'
import { directoryFailure } from '../../config/data-directory.ts'

const MEMORY_DIRECTORY = '/ids'

export interface IdKinds {
  readonly producers: boolean
  readonly schemas: boolean
}

/** The methods fail with StartFailure if a file cannot be read. */
export class UsedIds {
  readonly #fs: FileSystem
  readonly #directory: string
  readonly #log: Pick<Logger, 'warn'> | undefined

  /** With a `log`, a failed write is only a warning, so that a full disk does not stop clients. */
  constructor(fs: FileSystem, directory: string, log?: Pick<Logger, 'warn'>) {
    this.#fs = fs
    this.#directory = directory
    this.#log = log
  }

  /** Returns IDs that last only as long as this process. */
  static async inMemory(clock: Clock): Promise<UsedIds> {
    const { MemoryFileSystem } = await import('../../../storage/fs/memory-fs.ts')
    const fs = new MemoryFileSystem({
      defer: (run) => clock.endOfTurn(run),
      now: () => clock.now(),
    })
    createDirectory(fs, MEMORY_DIRECTORY)
    return new UsedIds(fs, MEMORY_DIRECTORY)
  }

  /** Tells which kinds of ID have a file. */
  recorded(): IdKinds {
    const has = (name: string): boolean => this.#fs.stat(join(this.#directory, name)) !== undefined
    try {
      return { producers: has(USED_PRODUCER_IDS), schemas: has(USED_SCHEMA_IDS) }
    } catch (error) {
      throw directoryFailure(this.#directory, error)
    }
  }

  async check(): Promise<void> {
    this.producers()
    if (this.recorded().schemas) await this.schemas()
  }

  producers(): UsedProducerIds {
    const path = join(this.#directory, USED_PRODUCER_IDS)
    const text = this.#read(path)
    if (text !== undefined && !/^\d{1,16}\s*$/.test(text)) throw damaged(path)
    return {
      // 0 records only that the stored data had no IDs.
      next: Number(text ?? 0) || undefined,
      record: (next) => this.#write(path, () => replaceFile(this.#fs, path, `${next}\n`)),
    }
  }

  async schemas(): Promise<IdJournal> {
    const path = join(this.#directory, USED_SCHEMA_IDS)
    // The file is rewritten before the first addition, and after a failed one. Otherwise a line
    // could follow an incomplete one.
    let isTidy = false
    const journal = await this.#journal((line) =>
      this.#write(path, () => {
        // The file may also have been deleted with samsa-data.
        const canAppend = isTidy && this.#fs.stat(path) !== undefined
        isTidy = false
        if (canAppend) appendTo(this.#fs, path, Buffer.from(line))
        else replaceFile(this.#fs, path, journal.compacted())
        isTidy = true
      }),
    )
    return journal
  }

  /** Stores everything that `add` records, or nothing after a crash. */
  async addSchemas(add: (journal: IdJournal) => void): Promise<void> {
    const path = join(this.#directory, USED_SCHEMA_IDS)
    const journal = await this.#journal(() => undefined)
    add(journal)
    this.#write(path, () => replaceFile(this.#fs, path, journal.compacted()))
  }

  async #journal(append: (line: string) => void): Promise<IdJournal> {
    const { IdJournal } = await import('../../addons/registry/id-journal.ts')
    const path = join(this.#directory, USED_SCHEMA_IDS)
    const stored = this.#read(path) ?? ''
    try {
      return new IdJournal(stored, append)
    } catch {
      throw damaged(path)
    }
  }

  #read(path: string): string | undefined {
    try {
      return readFile(this.#fs, path)?.toString()
    } catch (error) {
      throw directoryFailure(this.#directory, error)
    }
  }

  #write(path: string, write: () => void): void {
    try {
      write()
    } catch (error) {
      const code = codeOf(error)
      if (code === '' || this.#log === undefined) throw error
      // Without samsa-data, the IDs are meant to start again.
      if (code === 'ENOENT') return
      this.#log.warn(
        `Cannot write ${path} (${code}). Restart your applications after the next reset, or ` +
          'restart in memory, because their IDs may then be given out again',
      )
    }
  }
}

function appendTo(fs: FileSystem, path: string, bytes: Buffer): void {
  const file = fs.open(path, 'read-write')
  try {
    file.write(bytes, 0, bytes.length, file.size())
    file.sync()
  } finally {
    file.close()
  }
}

function damaged(path: string): StartFailure {
  return new StartFailure(
    `${path} is damaged. Delete it, and restart the applications that use this broker.`,
  )
}
