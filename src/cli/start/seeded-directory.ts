// Marks a data directory that has seed records. Their timestamps may be old, so retention would
// delete them at the first start without --seed unless records continue to age by arrival.
import { SEEDED } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { replaceFile } from '../../../storage/fs/whole-file.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'

/** Only the existence of the file matters. Its text explains it to users. */
const TEXT =
  'This data directory was loaded from a seed folder. While this file exists, samsa.record.age ' +
  "defaults to 'arrival': retention is measured from the time that the broker received a " +
  "record, not from the record's timestamp.\n"

/** Call this after the broker has formatted the directory. Throws StartFailure. */
export function markAsSeeded(fs: FileSystem, { metadataDirectory }: BrokerConfig): void {
  const path = join(metadataDirectory, SEEDED)
  try {
    if (fs.stat(path) === undefined) replaceFile(fs, path, TEXT)
  } catch (error) {
    if (codeOf(error) === '') throw error
    throw new StartFailure(`Cannot write ${path}: ${codeOf(error)}.`, EXIT_FAILURE, error)
  }
}

/** Returns the settings that a seeded directory needs and the user has not chosen. */
export function seededSettings(fs: FileSystem, config: BrokerConfig): string[] {
  if (config.explicit.has('samsa.record.age')) return []
  try {
    const isSeeded = fs.stat(join(config.metadataDirectory, SEEDED)) !== undefined
    return isSeeded ? ['samsa.record.age=arrival'] : []
  } catch (error) {
    // The broker reports an unreadable directory when it opens it.
    if (codeOf(error) === '') throw error
    return []
  }
}
