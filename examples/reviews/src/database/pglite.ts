// Runs PGlite, which is PostgreSQL compiled to WebAssembly, as a server. It is downloaded on first
// use, and kept in the user's cache folder.
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { homedir } from 'node:os'
import path from 'node:path'
import { isOtherProcess } from '../../../lib/data-folder.ts'
import { onExit } from '../../../lib/exit.ts'
import { runProgram } from '../../../lib/programs.ts'
import type { Workspace } from '../../../lib/workspace.ts'
import { INSTALL_POSTGRESQL } from './postgresql.ts'

const VERSION = '0.6.3'
const PACKAGES = [`@electric-sql/pglite@${VERSION}`, '@electric-sql/pglite-socket@0.3.4']
const SERVER = 'node_modules/@electric-sql/pglite-socket/dist/scripts/server.js'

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
  try {
    const draft = createDraft(installation)
    await installWithNpm(draft)
    // Another example may have finished the same download first.
    if (existsSync(path.join(installation, SERVER))) return
    rmSync(installation, { recursive: true, force: true })
    renameSync(draft, installation)
  } catch (error) {
    // npm follows its error with a stack trace.
    const [reason] = (error as Error).message.split(/\n.* {4}at /)
    throw new Error(
      `Cannot download PGlite:\n${reason}\n\nTry again, or use PostgreSQL instead.\n` +
        INSTALL_POSTGRESQL,
      { cause: error },
    )
  }
}

/** Creates this process's download folder, and deletes those that a crash has left behind. */
function createDraft(installation: string): string {
  const cache = path.dirname(installation)
  mkdirSync(cache, { recursive: true })
  for (const name of readdirSync(cache)) {
    const pid = /^pglite-download-(\d+)$/.exec(name)?.[1]
    if (pid === undefined || isOtherProcess(Number(pid))) continue
    rmSync(path.join(cache, name), { recursive: true, force: true })
  }
  const draft = path.join(cache, `pglite-download-${process.pid}`)
  mkdirSync(draft)
  onExit(() => rm(draft, { recursive: true, force: true, maxRetries: 10 }))
  return draft
}

function installWithNpm(folder: string): Promise<void> {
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
  // On Windows, npm.cmd would need a shell.
  const script = path.join(path.dirname(process.execPath), 'node_modules/npm/bin/npm-cli.js')
  const npm: [string, ...string[]] =
    process.platform === 'win32' ? [process.execPath, script] : ['npm']
  return runProgram('npm', [...npm, ...args], { stopSignal: 'SIGKILL' })
}
