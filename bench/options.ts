// Parses and validates the benchmark's command line before anything starts.
import { parseArgs, type ParseArgsConfig } from 'node:util'
import { PEERS, type PeerName, type Workload } from './workload.ts'

const MODES = ['help', 'list', 'prepare', 'report', 'keep-work', 'findings-work', 'work'] as const

export interface Options {
  readonly mode: 'run' | 'publish' | (typeof MODES)[number]
  readonly isQuick: boolean
  /** Whether the run ends with the counts of `--work`, as the whole quick run does. */
  readonly includesWork: boolean
  /** Whether `--publish` measures only startup and memory. */
  readonly isShort: boolean
  readonly isJson: boolean
  readonly workloads: readonly Workload[]
  /** Undefined selects the usual peers of each workload. */
  readonly peers: readonly PeerName[] | undefined
  readonly rounds: number | undefined
  readonly scale: number
}

export const USAGE = `npm run bench -- [options]

  --quick            Run a three-minute subset (default: every workload, in about three hours)
  --publish          Make the published run, and rewrite docs/performance.md, its chart and the
                     README's figures. With --rounds or --scale, only try the run out.
  --short            With --publish, measure only startup and memory
  --report           Rewrite those files from the published results, without measuring
  --workload NAME    Run only this workload, or those that start with NAME- (repeatable)
  --peer NAME        Measure only this peer (repeatable; the first one starts). One of:
                     ${PEERS.slice(0, 6).join(', ')},
                     ${PEERS.slice(6).join(', ')}.
                     samsa-before is the built checkout in the directory $BENCH_BEFORE
  --rounds N         Count N runs of each peer (default: set by the workload)
  --scale X          Multiply the size of each run by X. Below 1, the warm-up is also shorter
                     (default: 1)
  --json             Print the results as JSON, and progress to stderr
  --libraries        Compare streams, the client and schemas with other libraries (add --help)
  --serializers      Compare produce and consume with Confluent's serializers (takes --records N)
  --work             Only count system calls and allocations, and compare with the last release
  --keep-work        Like --work, and save the counts as the new baseline
  --findings-work    Like --work, but compare findings on with findings off
  --list             List the workloads and their durations
  --prepare          Compile and download everything that the selected workloads need, then exit
`

const FLAG = { type: 'boolean' } as const

/** The options that `--libraries` has too. */
export const SHARED_OPTIONS = {
  workload: { type: 'string', multiple: true },
  rounds: { type: 'string' },
  scale: { type: 'string' },
  json: FLAG,
  list: FLAG,
  prepare: FLAG,
  help: FLAG,
} as const

const OPTIONS = {
  ...SHARED_OPTIONS,
  peer: { type: 'string', multiple: true },
  quick: FLAG,
  publish: FLAG,
  short: FLAG,
  report: FLAG,
  work: FLAG,
  'keep-work': FLAG,
  'findings-work': FLAG,
} as const

export class UsageError extends Error {}

export function parseOptions(args: readonly string[], all: readonly Workload[]): Options {
  const values = valuesOf(args, OPTIONS)
  const { quick = false, publish = false, short = false, workload: names, peer } = values
  if (short && !publish) throw new UsageError('--short requires --publish')
  if (publish && (quick || names !== undefined || peer !== undefined)) {
    throw new UsageError(
      '--publish has fixed workloads and peers: omit --quick, --workload and --peer',
    )
  }
  const isSubset = quick && names === undefined
  return {
    mode: MODES.find((mode) => values[mode]) ?? (publish ? 'publish' : 'run'),
    isQuick: quick,
    includesWork: isSubset && values.rounds === undefined,
    isShort: short,
    isJson: values.json === true,
    workloads: isSubset ? all.filter((one) => one.quick !== undefined) : select(all, names),
    peers: peer?.map(peerOf),
    rounds: countOf('--rounds', values.rounds),
    scale: scaleOf(values.scale),
  }
}

export function valuesOf<Known extends ParseArgsConfig['options']>(
  args: readonly string[],
  options: Known,
) {
  try {
    return parseArgs({ args: [...args], options }).values
  } catch (error) {
    throw new UsageError((error as Error).message, { cause: error })
  }
}

export function countOf(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const count = Number(text)
  if (Number.isInteger(count) && count >= 1) return count
  throw new UsageError(`Invalid value '${text}' for ${option}: expected 1 or more`)
}

export function scaleOf(text: string | undefined): number {
  const scale = Number(text ?? 1)
  if (Number.isFinite(scale) && scale > 0) return scale
  throw new UsageError(`Invalid value '${text}' for --scale: expected a number above 0`)
}

/** Selects workloads by their names or the first words of their names. No names select all. */
export function select<One extends { readonly name: string }>(
  offered: readonly One[],
  names: readonly string[] = [],
  kind = 'workload',
): readonly One[] {
  const matches = ({ name }: One, wanted: string) => `${name}-`.startsWith(`${wanted}-`)
  const unknown = names.find((name) => !offered.some((one) => matches(one, name)))
  if (unknown !== undefined) {
    throw new UsageError(`Unknown ${kind}: ${unknown}. Use --list to see the names`)
  }
  return offered.filter((one) => names.length === 0 || names.some((name) => matches(one, name)))
}

function peerOf(name: string): PeerName {
  const found = PEERS.find((peer) => peer === name)
  if (found === undefined) throw new UsageError(`Unknown peer: ${name}`)
  return found
}
