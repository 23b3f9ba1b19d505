// What Linux says of a process: memory, CPU time and the time it waited for a CPU.
import { readdirSync, readFileSync } from 'node:fs'
import { until } from '../kit/until.ts'

/** Resident bytes now. */
export function residentBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(status.match(/VmRSS:\s+(\d+) kB/)![1]) * 1024
}

/** CPU milliseconds of all its threads since the start. */
export function cpuMs(pid: number): number {
  let nanoseconds = 0
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    nanoseconds += Number(
      readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0],
    )
  }
  return nanoseconds / 1e6
}

/** Milliseconds that its first thread was ready to run while others had the CPU. */
export function waitedMs(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[1]) / 1e6
}

/** Looks again and again until the process has neither worked nor waited for a CPU for a while:
 * what it was asked for is done, also what it does behind its answers. */
export async function untilQuiet(pid: number): Promise<void> {
  let cpu = cpuMs(pid)
  let waited = waitedMs(pid)
  let quietLooks = 0
  await until('the process to be quiet', 30_000, () => {
    const isQuiet = cpuMs(pid) - cpu < QUIET_MS && waitedMs(pid) - waited < MOST_WAIT_MS
    quietLooks = isQuiet ? quietLooks + 1 : 0
    cpu = cpuMs(pid)
    waited = waitedMs(pid)
    return quietLooks === QUIET_LOOKS
  })
}

/** Between two looks, which are 20 ms apart. Who only wakes up now and then may have to wait too. */
const QUIET_MS = 4
const MOST_WAIT_MS = 15
const QUIET_LOOKS = 10

export function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`
}
