// Runs Samsa for the benchmark. It has the kafka profile, no shortcuts and the same settings as
// Apache Kafka, except in the variants that measure the development defaults.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Cluster } from '../../test/e2e/apache-kafka/cluster.ts'
import { startProgram } from '../../test/support/program.ts'
import { stablePort } from '../../test/support/port.ts'
import type { PeerName, Place } from '../workload.ts'
import { asPacked } from './packed.ts'
import { SETTINGS, START_MS, STOP_MS } from './settings.ts'

const DEVELOPMENT_PEERS: readonly PeerName[] = [
  'samsa-development',
  'samsa-memory',
  'samsa-prebuilt',
]

export async function samsaPlace(
  peer: PeerName,
  config: Readonly<Record<string, string>>,
  knownPort?: number,
): Promise<Place> {
  const home = mkdtempSync(path.join(tmpdir(), 'samsa-bench-'))
  const dataDir = path.join(home, 'logs')
  const port = knownPort ?? (await stablePort())
  const isDevelopment = DEVELOPMENT_PEERS.includes(peer)
  const profile = config['samsa.profile'] ?? (isDevelopment ? 'development' : 'kafka')
  const settings = {
    'samsa.profile': profile,
    // Some shortcuts apply in every profile.
    ...(profile === 'kafka' && { 'samsa.shortcuts': 'false' }),
    ...(!isDevelopment && SETTINGS),
    ...config,
  }
  const where = peer === 'samsa-memory' ? ['--memory'] : ['--data-dir', dataDir]
  const args = [path.join(packageOf(peer), 'bin/samsa'), 'start', '--port', String(port), ...where]
  // Listen on loopback, as Apache Kafka does here and Samsa does by default. Later settings win.
  if (!isDevelopment) args.push('--set', `listeners=PLAINTEXT://127.0.0.1:${port}`)
  for (const [key, value] of Object.entries(settings)) args.push('--set', `${key}=${value}`)
  return {
    peer,
    port,
    dataDir,
    async start(variables) {
      const native = peer === 'samsa-portable' && { SAMSA_NATIVE: '0' }
      const env = { ...process.env, ...native, ...variables }
      const program = startProgram(process.execPath, args, {
        env,
        logFile: path.join(home, 'server.log'),
      })
      const cluster: Cluster = {
        name: peer,
        bootstrap: { host: '127.0.0.1', port },
        clusterId: '',
        pid: program.pid,
        dataDir,
        logFile: program.logFile,
        stop: async () => {
          await program.stop(STOP_MS)
        },
        kill: () => program.kill(),
      }
      await program.ready(/\[KafkaServer id=\d+\] started/, START_MS)
      return cluster
    },
    remove: () => rmSync(home, { recursive: true, force: true }),
  }
}

/** Only `samsa-prebuilt` has the code cache of the build. */
export function packageOf(peer: PeerName): string {
  return peer === 'samsa-prebuilt' ? checkoutOf(peer) : asPacked(checkoutOf(peer))
}

export function checkoutOf(peer: PeerName): string {
  if (peer !== 'samsa-before') return path.resolve()
  const checkout = process.env['BENCH_BEFORE']
  if (checkout === undefined) throw new Error('BENCH_BEFORE has to name a built checkout of Samsa')
  return path.resolve(checkout)
}
