// Runs PGlite, which is PostgreSQL compiled to WebAssembly, as a server. It is downloaded on first
// use, and kept in the user's cache folder.
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { homedir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { onExit } from '../../../lib/exit.ts'
import type { Workspace } from '../../../lib/workspace.ts'
import { INSTALL_POSTGRESQL } from './postgresql.ts'

const VERSION = '0.6.3'
const PACKAGES = [`@electric-sql/pglite@${VERSION}`, '@electric-sql/pglite-socket@0.3.4']
const SERVER = 'node_modules/@electric-sql/pglite-socket/dist/scripts/server.js'
const DOWNLOAD_TIMEOUT_MS = 180_000

/** PGlite checks no password, so any user of this machine can connect to it. */
export async function startPglite(workspace: Workspace, port: number): Promise<void> {
  const cache = process.env['XDG_CACHE_HOME'] || path.join(homedir(), '.cache')
  const installation = path.join(cache, 'samsa', `pglite-${VERSION}`)
  if (!existsSync(path.join(installation, SERVER))) await download(installation)

  // An interrupted first start leaves a database that cannot be opened.
  const folder = workspace.path(`pglite-${VERSION}`)
  const marker = `${folder}.created`
  if (!existsSync(marker)) rmSync(folder, { recursive: true, force: true })
  const options = [`--db=${folder}`, '--host=127.0.0.1', `--port=${port}`, '--max-connections=50']
  const server = path.join(installation, SERVER)
  await workspace.startServer('pglite', [process.execPath, server, ...options], {
    ready: /listening on/,
  })
  writeFileSync(marker, '')
}

async function download(installation: string): Promise<void> {
  console.error(`Downloading PGlite with npm (10 MB, only once) to ${installation}\n`)
  const interruption = new AbortController()
  try {
    mkdirSync(path.dirname(installation), { recursive: true })
    const draft = mkdtempSync(`${installation}.`)
    const npm = installWithNpm(draft, interruption.signal)
    onExit(async () => {
      interruption.abort()
      await Promise.allSettled([npm])
      await rm(draft, { recursive: true, force: true, maxRetries: 10 })
    })
    await npm
    // Another example may have finished the same download first.
    if (existsSync(path.join(installation, SERVER))) return
    rmSync(installation, { recursive: true, force: true })
    renameSync(draft, installation)
  } catch (error) {
    const { stderr = '', message, killed } = error as Error & { stderr?: string; killed?: boolean }
    // npm follows its error with a stack trace.
    const [summary] = stderr.trim().split(/\n.* {4}at /)
    const reason = killed ? 'npm did not finish in time.' : summary || message
    throw new Error(
      `Cannot download PGlite:\n${reason}\n\nTry again, or use PostgreSQL instead.\n` +
        INSTALL_POSTGRESQL,
      { cause: error },
    )
  }
}

function installWithNpm(folder: string, signal: AbortSignal): Promise<unknown> {
  const args = [
    'install',
    `--prefix=${folder}`,
    '--ignore-scripts',
    // The server's peer dependencies include extensions that this example does not use.
    '--legacy-peer-deps',
    // Without a network, npm would otherwise retry in silence for more than a minute.
    '--fetch-retries=1',
    '--fetch-retry-mintimeout=1000',
    '--no-audit',
    '--no-fund',
    '--loglevel=error',
    ...PACKAGES,
  ]
  const options = { signal, timeout: DOWNLOAD_TIMEOUT_MS, killSignal: 'SIGKILL' } as const
  if (process.platform !== 'win32') return promisify(execFile)('npm', args, options)
  // npm.cmd would need a shell.
  const npm = path.join(path.dirname(process.execPath), 'node_modules/npm/bin/npm-cli.js')
  return promisify(execFile)(process.execPath, [npm, ...args], options)
}
