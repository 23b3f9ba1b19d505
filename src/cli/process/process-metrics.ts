// Process metrics under the Prometheus names that Apache Kafka's JVM exposes. Garbage collections
// are counted from the first scrape on.
import { readFileSync } from 'node:fs'
import { constants, performance, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import process from 'node:process'
import { getHeapStatistics } from 'node:v8'
import { counter, gauge } from '../../telemetry/families.ts'
import type { MetricFamily, Sample } from '../../telemetry/report.ts'

const KINDS: Readonly<Record<number, string>> = {
  [constants.NODE_PERFORMANCE_GC_MINOR]: 'young',
  [constants.NODE_PERFORMANCE_GC_MAJOR]: 'old',
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL]: 'incremental',
  [constants.NODE_PERFORMANCE_GC_WEAKCB]: 'weak',
}

interface Collections {
  count: number
  seconds: number
}

let collections: Map<string, Collections> | undefined
let before = performance.eventLoopUtilization()

export function processMetrics(): MetricFamily[] {
  const { heapUsed, rss } = process.memoryUsage()
  const { user, system } = process.cpuUsage()
  const gc = [...(collections ??= watchCollections())]
  const now = performance.eventLoopUtilization()
  const idle = 1 - performance.eventLoopUtilization(now, before).utilization
  before = now
  const disk = diskBytes()
  return [
    counter('process_cpu_seconds_total', 'CPU time used by this process', [
      [{}, (user + system) / 1e6],
    ]),
    gauge(
      'jvm_memory_used_bytes',
      "Memory used by this process. The values describe Node's V8 heap, because Samsa has no JVM",
      [
        [{ area: 'heap' }, heapUsed],
        [{ area: 'nonheap' }, Math.max(0, rss - heapUsed)],
      ],
    ),
    gauge('jvm_memory_bytes_max', 'Maximum heap size', [
      [{ area: 'heap' }, getHeapStatistics().heap_size_limit],
    ]),
    counter(
      'jvm_gc_collection_seconds_sum',
      'Time spent in garbage collection',
      gc.map(([kind, { seconds }]): Sample => [{ gc: kind }, seconds]),
    ),
    counter(
      'jvm_gc_collection_seconds_count',
      'Number of garbage collections',
      gc.map(([kind, { count }]): Sample => [{ gc: kind }, count]),
    ),
    ...IDLE.map((name) =>
      gauge(name, 'Fraction of time that the event loop was idle', [[{}, idle]]),
    ),
    ...disk.map(([way, bytes]) =>
      counter(
        `kafka_server_kafkaserver_linux_disk_${way}_bytes`,
        'Disk I/O of this process in bytes',
        [[{}, bytes]],
      ),
    ),
  ]
}

/**
 * One event loop does the work of Kafka's network threads and request handler threads, so both
 * metrics have the same value.
 */
const IDLE = [
  'kafka_network_socketserver_networkprocessoravgidlepercent',
  'kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate',
]

function watchCollections(): Map<string, Collections> {
  const found = new Map<string, Collections>(
    Object.values(KINDS).map((kind) => [kind, { count: 0, seconds: 0 }]),
  )
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { duration, detail } = entry as PerformanceEntry & { readonly detail: unknown }
      const { kind } = detail as { readonly kind: number }
      const of = found.get(KINDS[kind] ?? '')
      if (of === undefined) continue
      of.count++
      of.seconds += duration / 1000
    }
  })
  observer.observe({ entryTypes: ['gc'] })
  return found
}

/**
 * Returns the bytes read from and written to disk, or an empty list if the system does not report
 * them.
 */
function diskBytes(): (readonly [way: 'read' | 'write', bytes: number])[] {
  try {
    const text = readFileSync('/proc/self/io', 'utf8')
    return (['read', 'write'] as const).map((way) => {
      return [way, Number(new RegExp(`^${way}_bytes: (\\d+)$`, 'm').exec(text)?.[1])]
    })
  } catch {
    return []
  }
}
