// Reads the traces that the brokers of one attempt have written, and splits them by test.
// testing/trace/spool.ts is the other side.
import path from 'node:path'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { EventBuffer } from '../../addons/trace/event-buffer.ts'
import type { TraceEvent } from '../../addons/trace/events.ts'
import type { TimelineSource } from '../../addons/trace/timeline.ts'
import { isTestFile } from '../../testing/runners/failed-line.ts'
import type { TestResult } from '../../testing/runners/test-run.ts'
import { MAX_SPOOL_BYTES, type SpoolLine } from '../../testing/trace/spool.ts'

export interface TestTimeline extends TimelineSource {
  readonly notices: readonly string[]
  /** Whether the brokers of other tests may be among its clusters. If so, no cause is named. */
  readonly mayBeForeign: boolean
}

interface ClusterTrace {
  /** The test file that has started the cluster, or the process ID of the worker that uses it. */
  readonly owner: string | number
  readonly events: readonly TraceEvent[]
  /** The events that arrived too quickly to be kept. */
  readonly losses: readonly { readonly time: number; readonly count: number }[]
  /** The time at which the file reached its limit, if it did. */
  readonly fullAt: number | undefined
}

/** A period in milliseconds since the epoch. */
interface TimeWindow {
  readonly from: number
  readonly to: number
}

const WHOLE_ATTEMPT: TimeWindow = { from: -Infinity, to: Infinity }

/** The traces of an attempt's clusters, and the tests that ran in it. */
export class AttemptTrace {
  readonly #tests: readonly TestResult[]
  readonly #clusters: readonly ClusterTrace[]

  constructor(fs: FileSystem, folder: string, tests: readonly TestResult[]) {
    this.#tests = tests.filter(({ status }) => status !== 'skipped')
    this.#clusters = fs
      .readdir(folder)
      .map((name) => parseSpool(readFile(fs, path.join(folder, name)) ?? Buffer.alloc(0)))
      .sort((a, b) => (a.events[0]?.time ?? 0) - (b.events[0]?.time ?? 0))
  }

  /**
   * Returns the timeline of a test, or of the whole attempt if there is none of this name. `nth`
   * selects one of several failures with the same name.
   */
  timelineOf(name: string | undefined, label?: string, nth = 1): TestTimeline {
    const test = this.#findTest(name, nth)
    const window = this.#windowOf(test)
    const candidates = this.#clustersOf(test).map(({ events }) => within(events, window))
    const active = candidates.filter(isActive)
    const quoted = quotedByFailure(candidates, test)
    const shown = quoted === undefined ? active : [quoted]
    const markers = (test?.span ? [test] : this.#tests).flatMap(markersOf)
    const { clusters, omitted } = applyLimits(shown, markers)

    // If the failure has ruled other active clusters out, the shown one belongs to this test.
    const isShared = shown.length === active.length && this.#ranInParallel(test)
    const notices: string[] = []
    if (name !== undefined && test?.span === undefined) {
      notices.push(
        'The runner did not report when this test ran, so the timeline shows the whole command.',
      )
    }
    if (isShared)
      notices.push('Other tests ran at the same time, so some events may belong to them.')
    if (this.#clusters.some(({ fullAt }) => fullAt !== undefined && fullAt <= window.to)) {
      notices.push(
        `Left out: all events after a broker had recorded ${MAX_SPOOL_BYTES / 2 ** 20} MiB.`,
      )
    }
    return {
      label,
      mayBeForeign: isShared && shown.length > 1,
      clusters,
      omitted: omitted + this.#countLostEvents(window),
      notices,
    }
  }

  /** Returns the `nth` failed test of this name, or else the first test of this name. */
  #findTest(name: string | undefined, nth: number): TestResult | undefined {
    const named = this.#tests.filter((test) => test.name === name)
    return named.filter(({ status }) => status === 'failed')[nth - 1] ?? named[0]
  }

  /** A test's timeline starts when the previous test ends, so that it includes the suite's setup. */
  #windowOf(test: TestResult | undefined): TimeWindow {
    if (test?.span === undefined) return WHOLE_ATTEMPT
    const { start, end } = test.span
    let previousEnd = -Infinity
    for (const other of this.#neighbourSpansOf(test)) {
      if (other.end <= start + 1) previousEnd = Math.max(previousEnd, other.end)
    }
    return { from: Math.min(start, previousEnd + 1), to: end + 1 }
  }

  /** If the test has a cluster of its own, this omits those of other test files and workers. */
  #clustersOf(test: TestResult | undefined): readonly ClusterTrace[] {
    if (test === undefined) return this.#clusters
    if (!this.#clusters.some((cluster) => owns(test, cluster))) return this.#clusters
    const hasOwner = (cluster: ClusterTrace) => this.#tests.some((other) => owns(other, cluster))
    return this.#clusters.filter((cluster) => owns(test, cluster) || !hasOwner(cluster))
  }

  #ranInParallel(test: TestResult | undefined): boolean {
    if (test?.span === undefined) return false
    const { start, end } = test.span
    return this.#neighbourSpansOf(test).some(
      (other) => other.start < end - 1 && other.end > start + 1,
    )
  }

  /** Returns the times of the other tests that may have used the test's clusters. */
  #neighbourSpansOf(test: TestResult): NonNullable<TestResult['span']>[] {
    const own = this.#clusters.filter((cluster) => owns(test, cluster))
    const mayShareCluster = (other: TestResult): boolean =>
      own.length === 0 || own.some((cluster) => owns(other, cluster))
    return this.#tests
      .filter((other) => other !== test && mayShareCluster(other))
      .flatMap(({ span }) => span ?? [])
  }

  #countLostEvents({ from, to }: TimeWindow): number {
    return this.#clusters
      .flatMap(({ losses }) => losses)
      .filter(({ time }) => from <= time && time <= to)
      .reduce((sum, { count }) => sum + count, 0)
  }
}

/** Ignores an incomplete last line, which a killed process can leave. */
function parseSpool(bytes: Buffer): ClusterTrace {
  const lines: SpoolLine[] = []
  let start = 0
  for (let end = bytes.indexOf('\n'); end !== -1; end = bytes.indexOf('\n', start)) {
    lines.push(JSON.parse(bytes.toString('utf8', start, end)) as SpoolLine)
    start = end + 1
  }
  const last = lines.at(-1)
  return {
    owner: last?.owner ?? '',
    events: [...lines.flatMap(({ events }) => events), ...(last?.pending ?? [])].sort(byTime),
    losses: lines.map(({ events, omitted }) => ({ time: events[0]?.time ?? 0, count: omitted })),
    fullAt: last?.isFull ? (last.events.at(-1)?.time ?? 0) : undefined,
  }
}

/** Repetitions that started earlier and reach into the window are moved to its start. */
function within(events: readonly TraceEvent[], { from, to }: TimeWindow): TraceEvent[] {
  return events.flatMap((event) => {
    const { time, count, durationMs = 0 } = event
    if (time >= from) return time < to ? [event] : []
    if (count === undefined || time + durationMs < from) return []
    return [{ ...event, time: from, count: undefined, durationMs: time + durationMs - from }]
  })
}

function owns(test: TestResult, { owner }: ClusterTrace): boolean {
  if (typeof owner === 'number') return owner === test.pid
  // The name of a JavaScript test starts with its file.
  return isTestFile(owner, test.name.split(' > ', 1)[0]!)
}

/** A process may have several clusters. A timeout's message tells which one a test has used. */
function quotedByFailure(
  clusters: readonly TraceEvent[][],
  test: TestResult | undefined,
): TraceEvent[] | undefined {
  const message = test?.failure?.message ?? ''
  const isQuoted = ({ detail }: TraceEvent) => detail && message.includes(detail.split('\n', 1)[0]!)
  const quoted = clusters.filter((events) => events.some(isQuoted))
  return quoted.length === 1 ? quoted[0] : undefined
}

function isActive(events: readonly TraceEvent[]): boolean {
  return events.some(({ kind }) => kind !== 'reset')
}

/**
 * Applies the limits of a trace to all clusters together. The markers join the first cluster, which
 * is added if there is none.
 */
function applyLimits(
  clusters: readonly TraceEvent[][],
  markers: readonly TraceEvent[],
): { clusters: TraceEvent[][]; omitted: number } {
  const buffer = new EventBuffer()
  for (const event of [...markers, ...clusters.flat()].sort(byTime)) buffer.add(event)

  const clusterOf = new Map(clusters.flatMap((events, i) => events.map((event) => [event, i])))
  const kept = Array.from({ length: Math.max(1, clusters.length) }, (): TraceEvent[] => [])
  for (const event of buffer.all()) kept[clusterOf.get(event) ?? 0]!.push(event)
  return { clusters: kept, omitted: buffer.omitted }
}

/** Returns the notes that show where a test starts and ends. */
function markersOf({ name, span, status }: TestResult): TraceEvent[] {
  if (span === undefined) return []
  return [
    { kind: 'note', time: span.start, text: `Started ${name}` },
    {
      kind: 'note',
      time: span.end + 1,
      text: `${status === 'failed' ? 'Failed' : 'Passed'} ${name}`,
    },
  ]
}

function byTime(a: TraceEvent, b: TraceEvent): number {
  return a.time - b.time
}
