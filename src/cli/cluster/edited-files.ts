// Keeps `samsa cluster` from overwriting settings that the user has edited into the nodes' properties
// files. The message lists only keys, because the values may be passwords.
import { textOf } from '../../../base/file-text.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { settingsIn } from './hand-over/apache-settings.ts'
import { type ClusterPlan, nodeIds, settingsFile, settingsOf } from './plan.ts'

/** Releases up to 0.10.0 wrote this setting for an added voter. */
const AUTO_JOIN = 'controller.quorum.auto.join.enable'

/**
 * Throws StartFailure if a file has a value that neither plan has, unless its key is in `changed`.
 */
export function rejectEdits(
  fs: FileSystem,
  directory: string,
  [plan, next]: readonly [before: ClusterPlan, after: ClusterPlan],
  changed: ReadonlySet<string>,
): void {
  for (const id of nodeIds(plan)) {
    const file = settingsFile(directory, id)
    const generated = [plan, next].map((one) => settingsIn(settingsOf(one, directory, id)))
    const text = textOf(readFile(fs, file) ?? Buffer.alloc(0)) ?? ''
    const keys = [...settingsIn(text)]
      .filter(
        ([key, value]) => !changed.has(key) && generated.every((one) => one.get(key) !== value),
      )
      // The absolute path also differs after the directory was moved or copied.
      .filter(([key, value]) => key !== 'log.dirs' || !value.endsWith(`node${id}`))
      .filter(([key]) => key !== AUTO_JOIN || plan.joined?.includes(id) !== true)
      .map(([key]) => key)
    if (keys.length === 0) continue
    throw usageFailure(
      `${file} has edits of ${keys.join(', ')}, which would be lost when the file is rewritten. ` +
        'Start the cluster with --set KEY=VALUE to keep each, or remove the edits.',
    )
  }
}
