// Runs Samsa for the benchmark. It uses the kafka profile and the same settings as Apache Kafka,
// except in the variants that measure the development defaults.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Cluster } from '../../test/e2e/apache-kafka/cluster.ts'
import { startProgram } from '../../test/support/program.ts'
import { newestNode } from '../../test/e2e/real-clients/prepare.ts'
import { stablePort } from '../../test/support/port.ts'
import type { PeerName, Place } from '../workload.ts'
import { SETTINGS, START_MS, STOP_MS } from './settings.ts'

const VARIANTS: Partial<Record<PeerName, Readonly<Record<string, string>>>> = {
  samsa: { 'samsa.profile': 'kafka' },
  'samsa-node24': { 'samsa.profile': 'kafka' },
  'samsa-development': { 'samsa.profile': 'development' },
  'samsa-memory': { 'samsa.profile': 'development' },
  'samsa-portable': { 'samsa.profile': 'kafka' },
  'samsa-before': { 'samsa.profile': 'kafka' },
}

export async function samsaPlace(
  peer: PeerName,
  config: Readonly<Record<string, string>>,
  knownPort?: number,
): Promise<Place> {
  // This may download Node, which must not count as startup time.
  const node = nodeOf(peer)
  const home = mkdtempSync(path.join(tmpdir(), 'samsa-bench-'))
  const dataDir = path.join(home, 'logs')
  const port = knownPort ?? (await stablePort())
  const shared = VARIANTS[peer]?.['samsa.profile'] === 'development' ? {} : SETTINGS
  const settings = { ...VARIANTS[peer], ...shared, ...config }
  const where = peer === 'samsa-memory' ? ['--memory'] : ['--data-dir', dataDir]
  const args = [path.join(checkoutOf(peer), 'bin/samsa'), 'start', '--port', String(port), ...where]
  // Listen on loopback, as Apache Kafka does here and Samsa does by default. Later settings win.
  if (peer === 'samsa' || peer === 'samsa-portable' || peer === 'samsa-before')
    args.push('--set', `listeners=PLAINTEXT://127.0.0.1:${port}`)
  for (const [key, value] of Object.entries(settings)) args.push('--set', `${key}=${value}`)
  return {
    peer,
    port,
    dataDir,
    async start() {
      const env = peer === 'samsa-portable' ? { ...process.env, SAMSA_NATIVE: '0' } : process.env
      const program = startProgram(node, args, { env, logFile: path.join(home, 'server.log') })
      const cluster: Cluster = {
        name: peer,
        bootstrap: { host: '127.0.0.1', port },
        clusterId: '',
        pid: program.pid,
        dataDir,
        logFile: program.logFile,
        stop: async () => void (await program.stop(STOP_MS)),
        kill: () => program.kill(),
      }
      await program.ready(/\[KafkaServer id=\d+\] started/, START_MS)
      return cluster
    },
    remove: () => rmSync(home, { recursive: true, force: true }),
  }
}

export function checkoutOf(peer: PeerName): string {
  if (peer !== 'samsa-before') return ''
  const checkout = process.env['BENCH_BEFORE']
  if (checkout === undefined) throw new Error('BENCH_BEFORE has to name a built checkout of Samsa')
  return path.resolve(checkout)
}

function nodeOf(peer: PeerName): string {
  if (peer !== 'samsa-node24') return process.execPath
  return path.join(newestNode(), 'bin', 'node')
}
