// Parses the command line of `npm run bench -- --libraries`, and selects the workloads.
import { parseArgs } from 'node:util'
import { UsageError } from '../options.ts'
import { CLIENT_WORKLOADS } from './client.ts'
import { SCHEMAS_WORKLOADS } from './schemas.ts'
import { MIN_RECORDS_PER_KEY, STREAMS_WORKLOADS, withKeys } from './streams.ts'
import type { LibraryWorkload } from './workload.ts'

export const LIBRARY_WORKLOADS: readonly LibraryWorkload[] = [
  ...STREAMS_WORKLOADS,
  ...CLIENT_WORKLOADS,
  ...SCHEMAS_WORKLOADS,
]

export const LIBRARIES_USAGE = `npm run bench -- --libraries [options]

Compare samsa/streams, the client and the schema formats with other libraries.

  --workload NAME  Run only this workload, or those that start with NAME-, such
                   as "streams" or "schemas-avro" (repeatable; default: all)
  --rounds N       Measure N runs of each side (default: 5, or 1 with --growth)
  --scale X        Multiply the records or the duration of each run by X. Below
                   1, the warm-up is also shorter (default: 1)
  --keys N         Run only streams workloads, with N keys and at least ${MIN_RECORDS_PER_KEY}
                   records for each key (default: 10000)
  --growth         Run only samsa/streams, at the given size and with ten times
                   the records and keys, and print how time and memory grow
  --json           Print the results as JSON, and progress to stderr
  --list           List the workloads
  --prepare        Download and compile everything that a run needs, then exit
`

export interface LibraryOptions {
  readonly mode: 'run' | 'growth' | 'list' | 'prepare' | 'help'
  readonly workloads: readonly LibraryWorkload[]
  readonly rounds: number
  readonly scale: number
  readonly isJson: boolean
}

const FLAG = { type: 'boolean' } as const
const OPTIONS = {
  libraries: FLAG,
  workload: { type: 'string', multiple: true },
  rounds: { type: 'string' },
  scale: { type: 'string' },
  keys: { type: 'string' },
  growth: FLAG,
  json: FLAG,
  list: FLAG,
  prepare: FLAG,
  help: FLAG,
} as const

export function parseLibraryOptions(args: readonly string[]): LibraryOptions {
  const values = valuesOf(args)
  const mode = (['help', 'list', 'prepare', 'growth'] as const).find((one) => values[one]) ?? 'run'
  const rounds = Number(values.rounds ?? (mode === 'growth' ? 1 : 5))
  if (!Number.isInteger(rounds) || rounds < 1) {
    throw new UsageError(`Invalid value '${values.rounds}' for --rounds: expected 1 or more`)
  }
  const scale = Number(values.scale ?? 1)
  if (!Number.isFinite(scale) || scale <= 0) {
    throw new UsageError(`Invalid value '${values.scale}' for --scale: expected a number above 0`)
  }
  const keys = values.keys === undefined ? null : Number(values.keys)
  if (keys !== null && (!Number.isInteger(keys) || keys < 1)) {
    throw new UsageError(`Invalid value '${values.keys}' for --keys: expected 1 or more`)
  }
  const offered = mode === 'growth' || keys !== null ? STREAMS_WORKLOADS : LIBRARY_WORKLOADS
  const selected = select(offered, values.workload ?? [])
  const workloads = keys === null ? selected : selected.map((one) => withKeys(one, keys))
  return { mode, workloads, rounds, scale, isJson: values.json === true }
}

function valuesOf(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: OPTIONS }).values
  } catch (error) {
    throw new UsageError((error as Error).message, { cause: error })
  }
}

function select(
  offered: readonly LibraryWorkload[],
  names: readonly string[],
): readonly LibraryWorkload[] {
  const matches = ({ name }: LibraryWorkload, wanted: string) => `${name}-`.startsWith(`${wanted}-`)
  for (const name of names) {
    if (offered.some((one) => matches(one, name))) continue
    const scope = offered === STREAMS_WORKLOADS ? 'streams workload' : 'workload'
    throw new UsageError(`Unknown ${scope}: ${name}. Use --list to see the names`)
  }
  return offered.filter((one) => names.length === 0 || names.some((name) => matches(one, name)))
}
