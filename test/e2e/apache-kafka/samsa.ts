// Starts this checkout's `bin/samsa` as a child process, in a temporary directory and on a free
// port. It has the same interface as the Apache Kafka launcher.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { stablePort } from '../../support/port.ts'
import { RESTART_GRACE_MS, type RestartableCluster } from './cluster.ts'
import { startProgram } from '../../support/program.ts'

export interface SamsaOptions {
  /** Settings to pass with `--set`. The profile defaults to `kafka`. */
  readonly config?: Readonly<Record<string, string>>
  /** An existing data directory to use instead of a new one. `stop` does not remove it. */
  readonly dataDir?: string
  readonly port?: number
  /** The path of a server.properties file, which must also set the directory and the port. */
  readonly properties?: string
  /** The limit on open file descriptors (`ulimit -n`). */
  readonly openFiles?: number
  /** Variables to add to this process's environment. */
  readonly env?: Readonly<Record<string, string>>
}

export async function startSamsa(options: SamsaOptions = {}): Promise<RestartableCluster> {
  const home = mkdtempSync(path.join(tmpdir(), 'samsa-'))
  const dataDir = options.dataDir ?? path.join(home, 'logs')
  const port = options.port ?? (await stablePort())
  const place = ['--port', String(port), '--data-dir', dataDir]
  const { properties } = options
  const args = ['bin/samsa', 'start', ...(properties === undefined ? place : [properties])]
  const config: Record<string, string> = { 'samsa.profile': 'kafka', ...options.config }
  for (const [key, value] of Object.entries(config)) args.push('--set', `${key}=${value}`)
  // `exec` replaces the shell, so the child's process ID is the broker's.
  const limited = [`ulimit -n ${options.openFiles} && exec "$0" "$@"`, process.execPath, ...args]
  const isLimited = options.openFiles !== undefined
  const [command, words] = [
    isLimited ? 'sh' : process.execPath,
    isLimited ? ['-c', ...limited] : args,
  ]
  const start = async () => {
    const started = startProgram(command, words, {
      logFile: path.join(home, 'server.log'),
      env: { ...process.env, ...options.env },
    })
    await started.ready(/\[KafkaServer id=\d+\] started/, 120_000)
    return started
  }
  let program = await start()
  return {
    name: 'samsa',
    bootstrap: { host: '127.0.0.1', port },
    clusterId: '',
    get pid() {
      return program.pid
    },
    dataDir,
    logFile: program.logFile,
    async stop({ keep = false, graceMs } = {}) {
      await program.stop(graceMs)
      if (!keep) rmSync(home, { recursive: true, force: true })
    },
    kill: () => program.kill(),
    async restart(whileStopped) {
      await program.stop(RESTART_GRACE_MS)
      await whileStopped?.()
      program = await start()
    },
  }
}
