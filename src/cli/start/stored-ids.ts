// Finds the IDs in data that a reset deletes, or that the broker may stop using. The project has
// not recorded those that an earlier release, or a schema registry in another process, gave out.
import { StartFailure } from '../../../base/start-failure.ts'
import { storedRecords } from '../../../storage/inspect/stored-records.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { Catalog } from '../../addons/registry/catalog.ts'
import { type Change, changeOf } from '../../addons/registry/changes.ts'
import type { IdJournal } from '../../addons/registry/id-journal.ts'
import { SCHEMAS_TOPIC } from '../../addons/registry/serde/schema-evidence.ts'
import { inspectDirectory } from '../../broker/lifecycle/inspect-directory.ts'
import type { IdKinds, UsedIds } from './used-ids.ts'

/** The `directories` must be formatted. If they disagree on a schema ID, the last one wins. */
export async function recordStoredIds(
  fs: FileSystem,
  directories: readonly string[],
  used: UsedIds,
  skipped: IdKinds = { producers: false, schemas: false },
): Promise<void> {
  if (!skipped.producers) {
    const producers = used.producers()
    const stored = directories.map((each) => nextProducerId(fs, each))
    producers.record(stored.reduce((a, b) => Math.max(a, b), producers.next ?? 0))
  }
  if (skipped.schemas) return
  await used.addSchemas((journal) => {
    for (const directory of directories) addStoredSchemas(fs, directory, journal)
  })
}

function addStoredSchemas(fs: FileSystem, directory: string, journal: IdJournal): void {
  const partition = join(directory, `${SCHEMAS_TOPIC}-0`)
  if (fs.stat(partition)?.kind !== 'directory') return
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
