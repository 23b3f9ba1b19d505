// Saves and restores the subjects of the schema registry.
import { type Change, recordOf } from '../../../addons/registry/changes.ts'
import type { Cluster, Part } from '../part.ts'

export function schemasPart({ started }: Cluster): Part<Change> {
  return {
    async save() {
      const catalog = await started.registry?.save()
      return new Map(catalog?.changes.map((change) => [recordOf(change).key.toString(), change]))
    },
    async restore(_, saved) {
      started.registry?.reset()
      if (saved !== undefined) await started.registry?.restore([...saved.values()])
    },
  }
}
