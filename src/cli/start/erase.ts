// Deletes the data of the broker that samsa.yaml declares, for `samsa reset`.
import { StartFailure } from '../../../base/start-failure.ts'
import { eraseLogDirectory, hasBrokerData } from '../../../storage/directory/erase.ts'
import { META_PROPERTIES, MIRROR_STATE } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import { createDataDirectory, directoryFailure, lockOrFail } from '../../config/data-directory.ts'
import type { CommandContext } from '../shared/context.ts'
import { exists } from '../../project/folder.ts'
import type { StartPlan } from './plan.ts'
import { recordStoredIds } from './stored-ids.ts'
import { UsedIds } from './used-ids.ts'

/**
 * Returns the directory that a reset empties, or undefined for a broker in memory. Throws
 * StartFailure unless samsa.yaml alone has chosen it.
 */
export function erasableDirectory(context: CommandContext, plan: StartPlan): string | undefined {
  const { project, config, options } = plan
  const reject = (why: string): never => {
    throw new StartFailure(`${why} Nothing was changed.`)
  }
  if (project === undefined) {
    reject(
      `The broker in ${plan.directory} was started with its own data directory or properties ` +
        "file, so it is not this project's broker.",
    )
  }
  if (options.memory) return undefined
  const key = ['log.dirs', 'log.dir', 'metadata.log.dir'].find(
    (name) => config.explicit.has(name) && config.sourceOf(name) !== 'file',
  )
  if (key !== undefined)
    reject(`The ${config.sourceOf(key)} sets ${key}, so the data may be another broker's.`)
  const directory = config.metadataDirectory
  if (exists(context, join(directory, MIRROR_STATE))) reject(`${directory} holds a mirror.`)
  return directory
}

/** Call this while the broker is stopped. Rejects with StartFailure. */
export async function eraseData(context: CommandContext, plan: StartPlan): Promise<void> {
  const { fs } = context
  const directory = erasableDirectory(context, plan)
  if (directory === undefined) return
  try {
    if (!hasBrokerData(fs, directory)) return
    const inUse = `Another broker is using ${directory}, so its data was not deleted.`
    const lock = await lockOrFail(fs, directory, inUse)
    try {
      createDataDirectory(fs, plan.directory)
      // An interrupted reset has already recorded them, and has left only a part of the data.
      if (exists(context, join(directory, META_PROPERTIES)))
        await recordStoredIds(fs, [directory], new UsedIds(fs, plan.directory))
      eraseLogDirectory(fs, directory)
    } finally {
      lock.release()
    }
  } catch (error) {
    throw directoryFailure(directory, error)
  }
}
