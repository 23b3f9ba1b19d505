// Reads a process's memory use, CPU time and run queue time from Linux's /proc.
import { readdirSync, readFileSync } from 'node:fs'
import { until } from '../../support/until.ts'

/** Returns the current resident set size in bytes. */
export function residentBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(status.match(/VmRSS:\s+(\d+) kB/)![1]) * 1024
}

/** Returns the CPU time that the process's threads have used, in milliseconds. */
export function cpuMs(pid: number): number {
  let nanoseconds = 0
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    nanoseconds += Number(
      readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0],
    )
  }
  return nanoseconds / 1e6
}

/** Returns how long the main thread has been runnable but waiting for a CPU, in milliseconds. */
export function waitedMs(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[1]) / 1e6
}

/**
 * Polls until the process has neither used nor waited for a CPU for a while, which means that it
 * has also finished its background work.
 */
export async function untilQuiet(pid: number): Promise<void> {
  let cpu = cpuMs(pid)
  let waited = waitedMs(pid)
  let quietSamples = 0
  await until('the process to be quiet', 30_000, () => {
    const isQuiet = cpuMs(pid) - cpu < MAX_CPU_MS && waitedMs(pid) - waited < MAX_WAIT_MS
    quietSamples = isQuiet ? quietSamples + 1 : 0
    cpu = cpuMs(pid)
    waited = waitedMs(pid)
    return quietSamples === QUIET_SAMPLES
  })
}

/**
 * The limits apply between two samples, which are 20 ms apart. Even an idle process wakes up
 * occasionally and may then wait for a CPU.
 */
const MAX_CPU_MS = 4
const MAX_WAIT_MS = 15
const QUIET_SAMPLES = 10

export function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`
}
