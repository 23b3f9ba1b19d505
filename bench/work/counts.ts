// Counts of system calls and allocations, and the detection of regressions in them.

export interface Work {
  /** Bytes allocated on V8's heap. */
  readonly bytes: number
  /** System calls by name. */
  readonly calls: Readonly<Record<string, number>>
}

export interface Counts {
  readonly commit: string
  /** The Node version and CPU architecture, which both affect the counts. */
  readonly node: string
  /** The work per step, by input name. */
  readonly work: Readonly<Record<string, Work>>
}

/** Regression thresholds. The extra work that timers cause in a slower run stays below them. */
const MORE_CALLS = 1.1
const MORE_BYTES = 1.15

export function perStep({ bytes, calls }: Work, steps: number): Work {
  const each = Object.entries(calls)
    .map(([name, count]) => [name, Math.round((count / steps) * 10) / 10] as const)
    .filter(([, count]) => count > 0)
    .toSorted(([one], [other]) => one.localeCompare(other))
  return { bytes: Math.round(bytes / steps), calls: Object.fromEntries(each) }
}

export function allCalls({ calls }: Work): number {
  return Math.round(Object.values(calls).reduce((sum, count) => sum + count, 0) * 10) / 10
}

/** Returns a message for each count that has grown beyond its threshold. */
export function dearer(before: Counts, now: Counts): string[] {
  return Object.entries(now.work).flatMap(([input, work]) => {
    const was = before.work[input]
    if (was === undefined) return []
    const grown = Object.entries(work.calls)
      .filter(([name, count]) => count > (was.calls[name] ?? 0))
      .map(([name, count]) => `${name} ${was.calls[name] ?? 0} to ${count}`)
    const found: string[] = []
    if (allCalls(work) > allCalls(was) * MORE_CALLS) {
      const calls = `${allCalls(work)} system calls, ${before.commit} made ${allCalls(was)}`
      found.push(`${input}: ${calls} (${grown.join(', ')})`)
    }
    if (work.bytes > was.bytes * MORE_BYTES) {
      found.push(`${input}: ${work.bytes} bytes allocated, ${before.commit} took ${was.bytes}`)
    }
    return found
  })
}
