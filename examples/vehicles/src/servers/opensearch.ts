// Runs a private OpenSearch node, if Java is installed. Maven downloads it once.
import { execFile, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { findProgram, installAdvice } from '../../../lib/installed.ts'
import type { Workspace } from '../../../lib/workspace.ts'
import { portOf } from '../settings.ts'
import { hasMaven, unpackWithMaven } from './maven.ts'

const VERSION = '3.6.0'
const NAME = `opensearch-${VERSION}`
const ARTIFACT = `org.opensearch.distribution.integ-test-zip:opensearch:${VERSION}`
const INSTALL_JAVA = installAdvice({ apt: 'openjdk-25-jre-headless', brew: '--cask temurin@25' })
const INSTALL_MAVEN = installAdvice({ apt: 'maven', brew: 'maven' })
/** The user and the group `nobody`. */
const NOBODY = { uid: 65_534, gid: 65_534 }

export interface Installation {
  java: string
  distribution: string
  /** The user that runs the server, if that is not the current one. */
  owner?: typeof NOBODY
}

/** Returns the installation, or a text that continues "Log search is off, because". */
export async function findOpenSearch(
  workspace: Workspace,
): Promise<Installation | { problem: string }> {
  if (process.env['NO_OPENSEARCH']) {
    return { problem: 'NO_OPENSEARCH is set. Unset it to use OpenSearch, with Java and Maven.' }
  }
  const java = findProgram('java')
  const version = java === undefined ? 0 : versionOf(java)
  if (java === undefined || version < 25) {
    const found = version > 0 ? `, and not Java ${version}` : ''
    return { problem: `it needs Java 25 or later${found}.\n${INSTALL_JAVA}` }
  }
  const isRoot = process.getuid?.() === 0
  if (isRoot && !admitNobody(workspace.folder)) {
    return { problem: 'OpenSearch cannot run as root, and other users cannot reach the data.' }
  }

  const cache = process.env['TEST_CACHE_DIR'] || path.join(homedir(), '.cache', 'samsa')
  const download = path.join(cache, NAME)
  if (!existsSync(download)) {
    if (!hasMaven()) return { problem: `Maven is needed to download OpenSearch.\n${INSTALL_MAVEN}` }
    console.error(`Downloading OpenSearch with Maven (162 MB, only once) to ${download}\n`)
    try {
      await unpackWithMaven(ARTIFACT, download)
    } catch (error) {
      const problem = `Maven could not download OpenSearch: ${(error as Error).message}`
      if (workspace.isVerifying) throw new Error(problem, { cause: error })
      return { problem: `${problem}\nThe next start tries again.` }
    }
  }
  return { java, distribution: path.join(download, NAME), ...(isRoot && { owner: NOBODY }) }
}

/** Takes the steps of the distribution's bin/opensearch, which would need bash. */
export async function startOpenSearch(
  workspace: Workspace,
  installation: Installation,
): Promise<void> {
  const { java, owner } = installation
  const home = workspace.path(NAME)
  if (!existsSync(home)) install(installation, home)
  const settings = [
    'discovery.type: single-node',
    'network.host: 127.0.0.1',
    `http.port: ${portOf('OPENSEARCH_URL')}`,
    'transport.port: 0',
    'cluster.routing.allocation.disk.threshold_enabled: false',
  ]
  writeFileSync(path.join(home, 'config', 'opensearch.yml'), `${settings.join('\n')}\n`)

  const env = {
    ...process.env,
    OPENSEARCH_TMPDIR: 'tmp',
    OPENSEARCH_JAVA_OPTS: '-Xms256m -Xmx256m -XX:TieredStopAtLevel=1',
  }
  const options = { ...owner, cwd: home, env }
  const classPath = ['-cp', path.join(home, 'lib', '*')]
  const parser = [...classPath, 'org.opensearch.tools.launchers.JvmOptionsParser', 'config']
  const { stdout: jvmOptions } = await promisify(execFile)(java, parser, options)
  const args = [
    ...jvmOptions.trim().split(/\s+/),
    `-Dopensearch.path.home=${home}`,
    `-Dopensearch.path.conf=${path.join(home, 'config')}`,
    '-Dopensearch.distribution.type=zip',
    '-Dopensearch.bundled_jdk=false',
    ...classPath,
    'org.opensearch.bootstrap.OpenSearch',
  ]
  await workspace.startServer('opensearch', [java, ...args], {
    ...options,
    ready: /\] started$/,
    show: /^\S+\[ERROR\]/,
    isEssential: false,
  })
}

/** The server writes to its own folder, so each data folder gets a copy of the distribution. */
function install({ distribution, owner }: Installation, home: string): void {
  const draft = `${home}.new`
  rmSync(draft, { recursive: true, force: true })
  cpSync(distribution, draft, { recursive: true })
  mkdirSync(path.join(draft, 'tmp'))
  if (owner) {
    for (const name of ['', ...readdirSync(draft, { recursive: true, encoding: 'utf8' })]) {
      chownSync(path.join(draft, name), owner.uid, owner.gid)
    }
  }
  renameSync(draft, home)
}

/** Returns 0 if the program does not work, like the placeholder that macOS has. */
function versionOf(java: string): number {
  const { stderr } = spawnSync(java, ['-version'], { encoding: 'utf8' })
  return Number(/version "(?:1\.)?(\d+)/.exec(stderr)?.[1] ?? 0)
}

/** Lets other users pass through the folder, and returns whether they can. Its files stay private. */
function admitNobody(folder: string): boolean {
  chmodSync(folder, 0o711)
  return spawnSync('/bin/sh', ['-c', 'cd "$0"', folder], NOBODY).status === 0
}
