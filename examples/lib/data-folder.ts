// Provides the private folder in which an example stores its data.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onExit } from './exit.ts'

/** Returns a new folder that is deleted when the example exits. */
export function createTemporaryFolder(name: string): string {
  const folder = mkdtempSync(path.join(tmpdir(), `${name}-`))
  onExit(() => rm(folder, { recursive: true, maxRetries: 10 }))
  return folder
}

/** Creates the folder if necessary, and keeps a second run from using it at the same time. */
export function lockFolder(folder: string): string {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const file = path.join(folder, 'launcher.pid')
  const holder = existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0
  if (isOtherProcess(holder)) {
    throw new Error(
      `This example is already running as process ${holder}. Stop it first. If that process is ` +
        `another program, delete ${file}.`,
    )
  }
  writeFileSync(file, String(process.pid))
  onExit(() => rm(file, { force: true }))
  return folder
}

export function isOtherProcess(pid: number): boolean {
  if (!(pid > 0) || pid === process.pid) return false
  try {
    // Signal 0 only checks that the process exists, and that it belongs to this user.
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
