// Runs a compiled load generator to completion and measures the server's resource usage meanwhile.
// Any error fails the run, so that it never produces a result.
import { spawn } from 'node:child_process'
import { constants, setPriority } from 'node:os'
import type { Cluster } from '../../test/e2e/apache-kafka/cluster.ts'
import { compiled } from '../compile.ts'
import { recyclePages } from './pages.ts'
import { cpuReading, cpuSeconds, stealReading, stealShare } from './usage.ts'

export interface Load {
  readonly program: 'frames' | 'clients'
  readonly mode: string
  readonly options: Readonly<Record<string, string | number>>
  /** librdkafka properties, for the `clients` program. */
  readonly properties?: Readonly<Record<string, string>>
  /**
   * Runs the load at low priority, so that it takes little CPU from the others, as if it ran on
   * another machine.
   */
  readonly givesWay?: boolean
}

export interface LoadResult {
  readonly requests: number
  readonly records: number
  readonly bytes: number
  readonly seconds: number
  readonly p50Us: number
  readonly p99Us: number
  readonly p999Us: number
  readonly cpuSeconds: number
  readonly peakMegabytes: number
  readonly errors: number
}

export function runLoad(
  cluster: Pick<Cluster, 'name' | 'bootstrap'>,
  load: Load,
): Promise<LoadResult> {
  const { host, port } = cluster.bootstrap
  const args = [load.mode, '--host', host, '--port', String(port)]
  for (const [name, value] of Object.entries(load.options)) args.push(`--${name}`, String(value))
  for (const [name, value] of Object.entries(load.properties ?? {})) {
    args.push('--conf', `${name}=${value}`)
  }
  const what = `${load.program} ${args.join(' ')}`
  return new Promise((resolve, reject) => {
    const child = spawn(compiled(load.program), args, { stdio: ['ignore', 'pipe', 'pipe'] })
    if (load.givesWay === true) setPriority(child.pid!, constants.priority.PRIORITY_LOW)
    const stop = () => child.kill('SIGKILL')
    process.once('exit', stop)
    let printed = ''
    let complaints = ''
    child.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()))
    child.stderr.on('data', (chunk: Buffer) => (complaints += chunk.toString()))
    child.on('error', reject)
    child.on('close', (code) => {
      process.removeListener('exit', stop)
      const failed = (why: string) =>
        reject(new Error(`${what}\n  against ${cluster.name}: ${why}\n${complaints.slice(-2000)}`))
      if (code !== 0) return failed(`ended with ${String(code)} ${printed.slice(0, 500)}`)
      const result = JSON.parse(printed) as LoadResult
      if (result.errors > 0) return failed(`${result.errors} errors`)
      resolve(result)
    })
  })
}

export interface Counted {
  readonly load: LoadResult
  readonly serverCpuSeconds: number
  readonly steal: number
}

/**
 * Runs one measured load and returns the CPU time that the server's processes used during it.
 * Enough memory pages for `bytes` are recycled first.
 */
export async function countLoad(
  cluster: Cluster,
  load: Load,
  bytes: number,
  pids: readonly number[] = [cluster.pid],
): Promise<Counted> {
  if (bytes > 0) recyclePages(bytes)
  const stealBefore = stealReading()
  const before = pids.map((pid) => cpuReading(pid))
  const result = await runLoad(cluster, load)
  const used = pids.map((pid, i) => cpuSeconds(before[i]!, cpuReading(pid)))
  const serverCpuSeconds = used.reduce((sum, one) => sum + one, 0)
  return { load: result, serverCpuSeconds, steal: stealShare(stealBefore, stealReading()) }
}

/** Returns the metrics that every load has. A workload's rows select the relevant ones. */
export function figuresOf({ load, serverCpuSeconds }: Counted): Record<string, number> {
  const gigabytes = load.bytes / 1e9
  return {
    mbPerSecond: load.bytes / 1e6 / load.seconds,
    requestsPerSecond: load.requests / load.seconds,
    cpuPerGb: serverCpuSeconds / gigabytes,
    cpuPerRequestUs: (serverCpuSeconds / load.requests) * 1e6,
    p50Us: load.p50Us,
    p99Us: load.p99Us,
    p999Us: load.p999Us,
    loadCpuPerGb: load.cpuSeconds / gigabytes,
    loadCpuPerRequestUs: (load.cpuSeconds / load.requests) * 1e6,
  }
}
