// Remembers the producer IDs and schema IDs that a project's brokers have given out. Applications
// keep running, with their IDs, through a reset or a restart in memory. If an ID got a second
// meaning, the broker would drop records as duplicates, and consumers would misread values.
//
// The files are in samsa-data even if the records are not, and a reset leaves them.
import type { Logger } from '../../../base/logger.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { USED_PRODUCER_IDS, USED_SCHEMA_IDS } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, replaceFile } from '../../../storage/fs/whole-file.ts'
import type { IdJournal } from '../../addons/registry/id-journal.ts'
import type { UsedProducerIds } from '../../broker/broker.ts'
import { directoryFailure } from '../../config/data-directory.ts'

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

  async check(): Promise<void> {
    this.producers()
    if (this.#read(join(this.#directory, USED_SCHEMA_IDS)) !== undefined) await this.schemas()
  }

  producers(): UsedProducerIds {
    const path = join(this.#directory, USED_PRODUCER_IDS)
    const text = this.#read(path)
    if (text !== undefined && !/^\d{1,16}\s*$/.test(text)) throw damaged(path)
    return {
      next: text === undefined ? undefined : Number(text),
      record: (next) => this.#write(path, () => replaceFile(this.#fs, path, `${next}\n`)),
    }
  }

  async schemas(): Promise<IdJournal> {
    const { IdJournal } = await import('../../addons/registry/id-journal.ts')
    const path = join(this.#directory, USED_SCHEMA_IDS)
    const stored = this.#read(path) ?? ''
    // The file is rewritten before the first addition, and after a failed one. Otherwise a line
    // could follow an incomplete one.
    let isTidy = false
    const append = (line: string): void =>
      this.#write(path, () => {
        const wasTidy = isTidy
        isTidy = false
        if (wasTidy) appendTo(this.#fs, path, Buffer.from(line))
        else replaceFile(this.#fs, path, journal.compacted())
        isTidy = true
      })
    let journal: IdJournal
    try {
      journal = new IdJournal(stored, append)
    } catch {
      throw damaged(path)
    }
    return journal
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
