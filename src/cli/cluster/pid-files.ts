// The pid files of a cluster's Samsa nodes. A killed launcher leaves paused nodes behind, and the
// next launcher uses these files to stop them.
//
// On macOS, users must delete node*.pid in a copy of a running cluster's directory. A start in the
// copy could otherwise stop the original nodes.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { isApacheKafka, processOf, workingDirectoryOf } from '../../platform/process-table.ts'
import { hasSignals, isAlive, signalTo } from '../../platform/signals.ts'
import type { CommandContext } from '../shared/context.ts'
import { pidFile, settingsFile } from './plan.ts'
import { realPath } from './real-path.ts'

export function writePidFile(
  context: CommandContext,
  directory: string,
  id: number,
  pid: number | undefined,
): void {
  const started = `${pid ?? ''}\n${settingsFile(directory, id)}\n`
  try {
    writeFile(context.fs, pidFile(directory, id), Buffer.from(started))
  } catch (error) {
    // A node must start even on a full disk. The pid file is only needed to clean up a paused node.
    if (shortageOf(error) !== 'space') throw error
  }
}

export function removePidFile({ fs }: CommandContext, directory: string, id: number): void {
  try {
    removeFile(fs, pidFile(directory, id))
  } catch {
    // The directory is inaccessible. A killed launcher leaves its pid files behind too.
  }
}

const POLL_INTERVAL_MS = 50
/** How long to wait for a leftover node to exit. After that it is killed, except on Windows. */
const STOP_TIMEOUT_MS = 5000

/**
 * Stops nodes left behind by a previous launcher. Nodes exit with their launcher unless they are
 * paused, so resuming them is usually enough.
 */
export async function stopOrphanedNodes(
  { fs, pause }: Pick<CommandContext, 'fs' | 'pause'>,
  directory: string,
  ids: readonly number[],
  platform = process.platform,
): Promise<void> {
  for (const id of ids) {
    const file = pidFile(directory, id)
    const [pidText = '', settings = ''] = readFile(fs, file)?.toString().split('\n') ?? []
    const pid = Number(pidText)
    const isLeft = (): boolean => {
      if (!hasSignals(platform)) return isAlive(pid)
      const words = processOf(pid)?.words ?? []
      return words.join(' ').includes(settings) && !isApacheKafka(words)
    }
    // A copy of a running cluster's directory has the pid files of the original.
    const used = path.resolve(workingDirectoryOf(pid), settings)
    const isOfOther = existsSync(used) && realPath(path.dirname(used)) !== realPath(directory)
    if (pid > 0 && settings !== '' && !isOfOther && isLeft()) {
      // Windows has no signals, and a paused node resumes there when its launcher exits. The pid
      // may belong to another program by now, so on Windows the process is only waited for.
      if (hasSignals(platform)) signalTo(pid, 'SIGCONT')
      for (let waited = 0; waited < STOP_TIMEOUT_MS && isLeft(); waited += POLL_INTERVAL_MS)
        await pause(POLL_INTERVAL_MS)
      if (hasSignals(platform) && isLeft()) signalTo(pid, 'SIGKILL')
    }
    removeFile(fs, file)
  }
}
