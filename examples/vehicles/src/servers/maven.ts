// Downloads a zip file with Maven, so that the mirrors and proxies in its settings.xml apply.
import { execFile, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { onExit } from '../../../lib/exit.ts'
import { findProgram } from '../../../lib/installed.ts'

/** There, Maven is a batch file, which needs a shell. */
const IS_WINDOWS = process.platform === 'win32'
const UNPACK = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack'
const TIMEOUT_MS = 900_000
const PROGRESS_MS = 10_000

export function hasMaven(): boolean {
  return IS_WINDOWS ? spawnSync('where', ['mvn']).status === 0 : findProgram('mvn') !== undefined
}

/** Unpacks GROUP:ARTIFACT:VERSION into `folder`, which exists only once it is complete. */
export async function unpackWithMaven(artifact: string, folder: string): Promise<void> {
  mkdirSync(path.dirname(folder), { recursive: true })
  const draft = mkdtempSync(`${folder}.`)
  const interruption = new AbortController()
  // Maven keeps every completed file. -U makes it retry the files that failed before.
  const args = [UNPACK, '-B', '-U', `-Dartifact=${artifact}:zip`, '-DoutputDirectory=unpacked']
  const options = { cwd: draft, shell: IS_WINDOWS, timeout: TIMEOUT_MS }
  const maven = promisify(execFile)('mvn', args, { ...options, signal: interruption.signal })
  onExit(async () => {
    interruption.abort()
    await Promise.allSettled([maven])
    await rm(draft, { recursive: true, force: true, maxRetries: 10 })
  })

  const progress = setInterval(() => console.error('Maven is still downloading.'), PROGRESS_MS)
  try {
    await maven
  } catch (error) {
    const { stdout = '', killed, message } = error as Error & { stdout?: string; killed?: boolean }
    const reported = /^\[ERROR\] (.*)/m.exec(stdout)?.[1] ?? message
    throw new Error(killed ? 'Maven did not finish in time.' : reported, { cause: error })
  } finally {
    clearInterval(progress)
  }
  // Another run may have finished the same download first.
  if (!existsSync(folder)) renameSync(path.join(draft, 'unpacked'), folder)
}
