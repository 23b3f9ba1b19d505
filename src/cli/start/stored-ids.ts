// Finds the IDs in a data directory before a reset deletes it. The project has not recorded those
// that an earlier release, or a schema registry in another process, has given out.
import { StartFailure } from '../../../base/start-failure.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { storedRecords } from '../../../storage/inspect/stored-records.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { Catalog } from '../../addons/registry/catalog.ts'
import { type Change, changeOf } from '../../addons/registry/changes.ts'
import { inspectDirectory } from '../../broker/lifecycle/inspect-directory.ts'
import type { UsedIds } from './used-ids.ts'

const SCHEMAS_PARTITION = '_schemas-0'

/** The caller must hold the directory's lock. */
export async function recordStoredIds(fs: FileSystem, directory: string, used: UsedIds) {
  // An interrupted reset has already recorded them, and has left only a part of the data.
  if (fs.stat(join(directory, META_PROPERTIES)) === undefined) return
  const producers = used.producers()
  const next = nextProducerId(fs, directory)
  if (next > (producers.next ?? 0)) producers.record(next)
  const partition = join(directory, SCHEMAS_PARTITION)
  if (fs.stat(partition)?.kind !== 'directory') return
  const journal = await used.schemas()
  const catalog = new Catalog('NONE')
  for (const { key, value, timestamp } of storedRecords(fs, partition)) {
    const change = validChange(key, value)
    if (change !== undefined) catalog.apply(change, timestamp)
  }
  for (const change of [catalog.noop(), ...catalog.asChanges()])
    journal.follow(catalog, change, () => true)
}

function nextProducerId(fs: FileSystem, directory: string): number {
  try {
    const records = inspectDirectory(fs, directory, undefined).records()
    const last = records.findLast(({ record }) => record.name === 'ProducerIdsRecord')?.record
    return last?.name === 'ProducerIdsRecord' ? last.value.nextProducerId : 0
  } catch (error) {
    // A reset is also the remedy for a directory that cannot be opened.
    if (error instanceof StartFailure) return 0
    throw error
  }
}

/** The registry skips an invalid record too. */
function validChange(key: Uint8Array | null, value: Uint8Array | null): Change | undefined {
  try {
    return changeOf(key, value)
  } catch {
    return undefined
  }
}
