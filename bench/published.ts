// The published run: its workloads, their peers, and their sections in docs/performance.md. No text
// here may state a result, because it is reused for every run.
import { LIBRARY_WORKLOADS } from './libraries/options.ts'
import { WARM_UP_SECONDS } from './libraries/turns.ts'
import type { LibraryWorkload } from './libraries/workload.ts'
import type { Contender } from './results.ts'
import type { Workload } from './workload.ts'
import { WORKLOADS } from './workloads/index.ts'
import { testFiles } from './workloads/test-files.ts'

export interface Entry {
  readonly name: string
  /** The peers to measure (default: all that the workload has). */
  readonly peers?: readonly Contender[]
  /** The figures to show (default: all that are not about the client). */
  readonly figures?: readonly string[]
}

export interface Section {
  readonly title: string
  readonly entries: readonly Entry[]
  /** Text that follows the notes of the workloads. */
  readonly text?: string
  /** Whether the table has a line for each workload, and a column for each of their rows. */
  readonly isByWorkload?: boolean
}

const BOTH = ['samsa', 'apache'] as const
const WITH_PORTABLE = [...BOTH, 'samsa-portable'] as const
/** The defaults that a new user gets, and the brokers that a new user might choose instead. */
const NEW_USER = ['samsa-development', 'apache', 'apache-small', 'kfake'] as const

/** The sections of the short run. */
const SHORT: readonly Section[] = [
  { title: 'Startup', entries: [{ name: 'start', peers: [...NEW_USER, 'samsa-prebuilt'] }] },
  { title: 'Memory', entries: [{ name: 'memory', peers: NEW_USER }] },
]

export const SECTIONS: readonly Section[] = [
  ...SHORT,
  { title: 'Test suites', entries: [{ name: 'suite' }] },
  { title: 'Test files', entries: testFiles.map(({ name }) => ({ name })), isByWorkload: true },
  { title: 'Resets', entries: [{ name: 'resets' }] },
  { title: 'Spring Boot tests', entries: [{ name: 'spring' }] },
  {
    title: 'Producing and consuming',
    entries: [
      { name: 'produce-1k', peers: [...WITH_PORTABLE, 'mock'] },
      { name: 'consume-1', peers: WITH_PORTABLE },
      { name: 'consume-16', peers: WITH_PORTABLE },
    ],
    text: `Samsa's optional [native module](decisions/0012-native-module.md) exists only for Linux, and sends records with \`sendfile\`. If the
system's TCP congestion control is BBR, the module also selects Reno on loopback, which Apache Kafka does not. The rows
without the module ran on Linux, so they are only an estimate for macOS and Windows. librdkafka's mock broker keeps only the
last few megabytes, in memory.`,
  },
  {
    title: 'Small requests',
    entries: [
      { name: 'requests-small', peers: BOTH },
      { name: 'requests-spread' },
      { name: 'requests-single', peers: [...BOTH, 'mock'] },
    ],
    text: "librdkafka's mock broker writes no log.",
  },
  {
    title: 'Stream processing',
    // No two of these share their processes, so each gets the full warm-up.
    entries: ['filter-map', 'eos-memory-cached', 'count-disk-cached', 'join-disk'].map((name) => ({
      name: `streams-${name}`,
    })),
    text: `Each library runs one thread, on the same broker, and first repeats the workload for ${WARM_UP_SECONDS.streams} seconds.
The [benchmark's README](../bench/README.md#compare-the-libraries) has the method.`,
  },
  {
    title: "Samsa's weak points",
    entries: [
      { name: 'json-zstd-250k', peers: BOTH },
      { name: 'produce-tls', figures: ['share', 'mbPerSecond'] },
      { name: 'csv' },
      { name: 'mqtt-subscriptions', figures: ['exactUs'] },
      {
        name: 'client-produce',
        peers: ['librdkafka'],
        figures: ['recordsPerSecond', 'peakMegabytes'],
      },
      ...['avro-nested-decode', 'protobuf-nested-decode', 'json-nested-validate'].map((name) => ({
        name: `schemas-${name}`,
        figures: ['recordsPerSecond'],
      })),
    ],
    text: "The [benchmark's README](../bench/README.md#profiles) says what limits most of these workloads.",
  },
]

/** Returns the workloads of the published run, each with only its published peers. */
export function publishedWorkloads(isShort: boolean): {
  workloads: Workload[]
  libraries: LibraryWorkload[]
} {
  const entries = (isShort ? SHORT : SECTIONS).flatMap((section) => section.entries)
  return { workloads: pick(WORKLOADS, entries), libraries: pick(LIBRARY_WORKLOADS, entries) }
}

export function noteOf(name: string): string {
  return [...WORKLOADS, ...LIBRARY_WORKLOADS].find((one) => one.name === name)!.note
}

function pick<One extends Workload | LibraryWorkload>(
  offered: readonly One[],
  entries: readonly Entry[],
): One[] {
  return entries.flatMap(({ name, peers }) =>
    offered
      .filter((one) => one.name === name)
      .map((one) => ({ ...one, peers: one.peers.filter((peer) => peers?.includes(peer) ?? true) })),
  )
}
