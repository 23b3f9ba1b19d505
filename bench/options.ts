// The command line of the bench, checked before anything starts.
import { PEERS, type PeerName, type Workload } from './workload.ts'

export interface Options {
  readonly isQuick: boolean
  readonly isJson: boolean
  readonly mode: 'run' | 'list' | 'prepare' | 'report' | 'work' | 'keep-work'
  readonly names: readonly string[]
  readonly peers: readonly PeerName[]
  /** A results file to report. */
  readonly file?: string
  /** One whose workloads it gets. */
  readonly laterFile?: string
  /** Instead of what the form says: to try a workload, not to publish it. */
  readonly rounds?: number
}

export const USAGE = `npm run bench -- [options]

  --quick            two minutes; without it the full form
  --workload NAME    only this one; may be repeated
  --peer NAME        only these of: ${PEERS.join(', ')}; may be repeated;
                     samsa-before is the built checkout that BENCH_BEFORE names
  --rounds N         instead of what the form says
  --json             prints the results instead of tables; progress goes to stderr
  --work             only counts system calls and allocations, beside those of the last release
  --keep-work        the same, and this checkout becomes that release
  --list             the workloads, what each answers and how long it takes
  --prepare          compiles and fetches what a run needs, and measures nothing
  --report FILE      writes docs/performance.md and its pictures from a results file
  --with FILE        puts the workloads of a later run into that file before
`

/** samsa-before only where it is asked for: it needs a second checkout. */
const FULL_PEERS = PEERS.filter((peer) => peer !== 'samsa-before')
/** What the bounds are about, and what costs next to nothing beside it. */
const QUICK_PEERS = FULL_PEERS.filter((peer) => peer !== 'mock' && peer !== 'kfake')

export class UsageError extends Error {}

export function parseOptions(args: readonly string[], workloads: readonly Workload[]): Options {
  const names: string[] = []
  const peers: PeerName[] = []
  const flags = new Set<string>()
  const values = new Map<string, string>()
  for (let i = 0; i < args.length; i++) {
    const name = args[i]!
    if (['--quick', '--json', '--list', '--prepare', '--work', '--keep-work'].includes(name)) {
      flags.add(name)
      continue
    }
    const value = args[++i]
    if (value === undefined) throw new UsageError(`${name} is not an option, or needs a value`)
    if (name === '--workload') names.push(value)
    else if (name === '--peer') peers.push(peerOf(value))
    else if (['--report', '--rounds', '--with'].includes(name)) values.set(name, value)
    else throw new UsageError(`${name} is not an option`)
  }
  const unknown = names.filter((name) => !workloads.some((one) => one.name === name))
  if (unknown.length > 0) throw new UsageError(`no workload is called ${unknown.join(', ')}`)
  const file = values.get('--report')
  const laterFile = values.get('--with')
  if (laterFile !== undefined && file === undefined) throw new UsageError('--with needs --report')
  const rounds = Number(values.get('--rounds') ?? Infinity)
  if (Number.isNaN(rounds)) throw new UsageError('--rounds is a number')
  return {
    isQuick: flags.has('--quick'),
    isJson: flags.has('--json'),
    mode: modeOf(flags, values.has('--report')),
    names,
    peers: peers.length > 0 ? peers : flags.has('--quick') ? QUICK_PEERS : FULL_PEERS,
    ...(file === undefined ? {} : { file }),
    ...(laterFile === undefined ? {} : { laterFile }),
    ...(Number.isFinite(rounds) ? { rounds } : {}),
  }
}

function modeOf(flags: ReadonlySet<string>, isReport: boolean): Options['mode'] {
  if (isReport) return 'report'
  for (const mode of ['list', 'prepare', 'keep-work', 'work'] as const) {
    if (flags.has(`--${mode}`)) return mode
  }
  return 'run'
}

function peerOf(name: string): PeerName {
  const found = PEERS.find((peer) => peer === name)
  if (found === undefined) throw new UsageError(`no peer is called ${name}`)
  return found
}
