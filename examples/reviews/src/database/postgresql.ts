// Runs a private PostgreSQL server with the programs of an existing installation.
import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { findProgram, HOMEBREW, installAdvice } from '../../../lib/installed.ts'
import { runProgram } from '../../../lib/programs.ts'
import type { Workspace } from '../../../lib/workspace.ts'

export const INSTALL_POSTGRESQL = installAdvice({ apt: 'postgresql', brew: 'postgresql@17' })

/** Debian, Homebrew and the Windows installer put each version in a folder outside the PATH. */
const INSTALLATIONS = [
  '/usr/lib/postgresql',
  ...HOMEBREW.map((prefix) => path.join(prefix, 'opt')),
  'C:\\Program Files\\PostgreSQL',
]

export interface Installation {
  initdb: string
  postgres: string
  /** The user that runs the programs, if that is not the current one. */
  owner?: { uid: number; gid: number }
}

interface Login {
  port: number
  user: string
  password: string
}

/** Returns the installation, or the end of a sentence that says why there is none to use. */
export function findPostgreSql(workspace: Workspace): Installation | { problem: string } {
  const initdb = findProgram('initdb', versionFolders())
  const postgres = initdb && realpathSync(initdb).replace(/initdb(?=(\.exe)?$)/, 'postgres')
  if (!initdb || !postgres || !existsSync(postgres)) return { problem: 'is not installed' }
  if (process.getuid?.() !== 0) return { initdb, postgres }

  // PostgreSQL refuses to run as root.
  const owner = { uid: idOfPostgres('-u'), gid: idOfPostgres('-g') }
  if (!(owner.uid > 0)) return { problem: 'cannot run as root, and there is no user postgres' }
  // Other users may then pass through the folder, but all that is in it stays private.
  chmodSync(workspace.folder, 0o711)
  const canEnter = spawnSync('/bin/sh', ['-c', 'cd "$0"', workspace.folder], owner).status === 0
  if (canEnter) return { initdb, postgres, owner }
  return { problem: 'cannot run as root, and the user postgres cannot reach the data folder' }
}

export async function startPostgreSql(
  workspace: Workspace,
  installation: Installation,
  login: Login,
): Promise<void> {
  const { postgres, owner } = installation
  // A server cannot open the files of another major version.
  const version = /\d+/.exec(execFileSync(postgres, ['--version'], { encoding: 'utf8' }))?.[0]
  const folder = workspace.path(`postgresql-${version}`)
  if (!existsSync(folder)) await createDatabase(folder, installation, login, workspace.keepsData)
  // After a crash, the server would refuse to start while any process has the ID in its lock file.
  // The workspace's own lock already excludes a second server.
  rmSync(path.join(folder, 'data', 'postmaster.pid'), { force: true })

  const settings = [
    `port=${login.port}`,
    'listen_addresses=127.0.0.1',
    'unix_socket_directories=',
    `fsync=${workspace.keepsData}`,
  ]
  const args = ['-D', path.join(folder, 'data'), ...settings.flatMap((setting) => ['-c', setting])]
  await workspace.startServer('postgresql', [postgres, ...args], {
    ...owner,
    cwd: folder,
    ready: /ready to accept connections/,
    // With SIGTERM, the server would wait for all clients to disconnect.
    stopSignal: 'SIGINT',
  })
}

/** The folder gets its name last, so an interrupted start leaves no incomplete database. */
async function createDatabase(
  folder: string,
  { initdb, owner }: Installation,
  { user, password }: Login,
  isDurable: boolean,
): Promise<void> {
  const draft = `${folder}.new`
  const passwordFile = path.join(draft, 'password')
  rmSync(draft, { recursive: true, force: true })
  mkdirSync(draft)
  writeFileSync(passwordFile, password)
  if (owner) for (const file of [draft, passwordFile]) chownSync(file, owner.uid, owner.gid)
  const login = [`--username=${user}`, `--pwfile=${passwordFile}`, '--auth=scram-sha-256']
  const format = ['--encoding=UTF8', '--locale=C', ...(isDurable ? [] : ['--no-sync'])]
  await runProgram('initdb', [initdb, ...login, ...format, 'data'], { ...owner, cwd: draft })
  rmSync(passwordFile)
  renameSync(draft, folder)
}

/** Returns the folders with the programs of each installed version, newest first. */
function versionFolders(): string[] {
  return INSTALLATIONS.filter((parent) => existsSync(parent)).flatMap((parent) =>
    readdirSync(parent)
      .filter((name) => /^(postgresql@)?\d\d$/.test(name))
      .toSorted()
      .toReversed()
      .map((name) => path.join(parent, name, 'bin')),
  )
}

/** Returns 0 if there is no such user. */
function idOfPostgres(option: '-u' | '-g'): number {
  return Number(spawnSync('/usr/bin/id', [option, 'postgres'], { encoding: 'utf8' }).stdout)
}
