// Reports the settings that a cluster loses when its nodes' properties files are rewritten. The
// warnings list only keys, because the values may be passwords.
import { readFile } from '../../../storage/fs/whole-file.ts'
import { notice } from '../shared/notice.ts'
import type { FileOutput } from '../shared/user-files.ts'
import { type ClusterPlan, nodeIds, settingsFile, settingsOf } from './plan.ts'
import { settingsIn } from './hand-over/apache-settings.ts'
import { textOf } from '../../../base/file-text.ts'

/** Warns of the values that were edited into the files of `before`. Returns them as key=value. */
export function warnOfEdits(
  { fs, error }: FileOutput,
  directory: string,
  before: ClusterPlan,
  after = before,
): string[] {
  return nodeIds(before).flatMap((id) => {
    const file = settingsFile(directory, id)
    const generated = [before, after].map((plan) => settingsIn(settingsOf(plan, directory, id)))
    const edits = [...settingsIn(textOf(readFile(fs, file) ?? Buffer.alloc(0)) ?? '')]
      .filter(([key, value]) => generated.every((settings) => settings.get(key) !== value))
      // The absolute path also differs after the directory was moved or copied.
      .filter(([key, value]) => key !== 'log.dirs' || !value.endsWith(`node${id}`))
    const keys = edits.map(([key]) => key).join(', ')
    const advice = 'To keep them, start the cluster with --set for these and all earlier settings.'
    if (keys !== '') error(notice(`Rewriting ${file} drops the edits of ${keys}. ${advice}`))
    return edits.map((edit) => edit.join('='))
  })
}

const STORED_MIN_ISR =
  'Warning: --set no longer has min.insync.replicas. With eligible leader\n' +
  'replicas, the default, its value stays in the cluster metadata and still\n' +
  'applies. To change it, add --set min.insync.replicas=N.\n'

export function droppedSettingsWarning(
  before: readonly string[],
  after: readonly string[],
): string[] {
  const keysOf = (set: readonly string[]): string[] => set.map((one) => one.split('=')[0]!.trim())
  const dropped = new Set(keysOf(before).filter((key) => !keysOf(after).includes(key)))
  const stored = dropped.delete('min.insync.replicas') ? [STORED_MIN_ISR] : []
  if (dropped.size === 0) return stored
  return [
    ...stored,
    'Warning: --set replaces all remembered settings. These no longer apply:\n' +
      [...dropped].map((key) => `  ${key}\n`).join('') +
      'To restore them, stop the cluster and start it with --set for every setting.\n',
  ]
}
