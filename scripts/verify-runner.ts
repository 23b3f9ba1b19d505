// Selects stages of `npm run verify`, runs them in order and reports the results.
import { statSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { changedFiles } from './changed-files.ts'
import {
  clock,
  isAvailable,
  type Outcome,
  runCommand,
  say,
  SKIPPED,
  stop,
} from './verify-command.ts'
import { durationsOf, keepTime, lastSeconds } from './verify-durations.ts'
import { Inputs } from './verify-inputs.ts'
import type { Area } from './verify-stages/areas.ts'
import type { Stage } from './verify-stages.ts'

/** A stage in the form that was asked for. */
interface Job {
  readonly name: string
  readonly area: Omit<Area, 'stages'>
  readonly covers: string
  readonly form: 'full' | 'short'
  readonly command: string
  readonly needs: readonly string[]
  readonly usesBuild: boolean
}

const USAGE = 'npm run verify [-- NAME... --changed[=COMMIT] --short --list --seed N --json]'
const BUILD_INPUT = /^(base|protocol|src|storage)\/|^scripts\/[\w-]+\.mjs$|^package.*\.json$/

/** Resolves with the exit code. */
export async function verify(
  stages: readonly Stage[],
  areas: readonly Area[],
  args: readonly string[],
): Promise<number> {
  let requested
  try {
    requested = read(stages, areas, args)
  } catch (error) {
    say(`${USAGE}\n${(error as Error).message}`)
    return 2
  }
  const { jobs, files, seed, isJson, isList } = requested
  if (jobs.length === 0) say('No stage covers these files.')
  if (isList) {
    const listed = jobs.map((job) => ({ ...job, seconds: lastSeconds(job) ?? null }))
    if (isJson) print(JSON.stringify(listed, null, 2))
    else if (jobs.length > 0) print(plan(jobs))
    return 0
  }
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => void stop())
  if (jobs.length > 0) say(`${plan(jobs)}\nseed ${seed} (pass --seed ${seed} to repeat this run)`)
  const outcomes = await runAll(jobs, files, seed)
  if (isJson) print(JSON.stringify({ seed, stages: outcomes }, null, 2))
  else if (outcomes.length > 1) print(`\n${outcomes.map(line).join('\n')}`)
  if (outcomes.some(({ result }) => result === 'failed')) return 1
  return outcomes.some(({ result }) => result === 'skipped') ? SKIPPED : 0
}

/** Parses the arguments and selects the stages. Throws an error with a message for the user. */
function read(stages: readonly Stage[], areas: readonly Area[], args: readonly string[]) {
  const flag = { type: 'boolean', default: false } as const
  const text = { type: 'string' } as const
  const { values, positionals: names } = parseArgs({
    args: args.map((word) => word.replace(/^--changed(=|$)/, '--changed=')),
    options: { seed: text, changed: text, short: flag, json: flag, list: flag },
    allowPositionals: true,
  })
  const all = [...areas, ...stages].map(({ name }) => name)
  const unknown = names.filter((name) => !all.includes(name))
  if (unknown.length > 0) {
    throw new Error(`Unknown area or stage ${unknown.join(', ')}. --list shows their names.`)
  }
  const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000))
  if (!Number.isSafeInteger(seed))
    throw new Error(`Invalid --seed ${values.seed}: expected an integer`)
  const inputs = new Inputs(stages)
  const changed = values.changed === undefined ? undefined : changedFiles(values.changed)
  const isEverything = names.length === 0 && changed === undefined
  const isChosen = (stage: Stage): boolean =>
    isEverything ||
    names.includes(stage.name) ||
    (changed !== undefined && inputs.dependsOnAny(stage, changed))
  return {
    jobs: areas.flatMap(({ stages: members, ...area }) =>
      stages
        .filter((stage) => members.includes(stage.name))
        .filter((stage) => names.includes(area.name) || isChosen(stage))
        .map((stage) => jobOf(stage, area, values.short)),
    ),
    files: inputs.files,
    seed,
    isJson: values.json,
    isList: values.list,
  }
}

function jobOf(stage: Stage, area: Job['area'], isShort: boolean): Job {
  const { name, covers, needs = [], fullNeeds = [] } = stage
  const short = isShort ? stage.short : undefined
  return {
    name,
    area,
    covers,
    form: short === undefined ? 'full' : 'short',
    command: short ?? stage.command,
    needs: short === undefined ? [...needs, ...fullNeeds] : needs,
    usesBuild: stage.skipsBuild !== true,
  }
}

async function runAll(
  jobs: readonly Job[],
  files: readonly string[],
  seed: number,
): Promise<Outcome[]> {
  if (jobs.some(({ usesBuild }) => usesBuild) && isBuildOutdated(files)) {
    const build = await runCommand('build', 'npm run build', seed)
    report(build)
    if (build.result !== 'passed') return [build]
  }
  const outcomes: Outcome[] = []
  for (const job of jobs) {
    const { name, command } = job
    const reasons = job.needs.filter((need) => !isAvailable(need)).map((need) => `needs ${need}`)
    const outcome: Outcome =
      reasons.length > 0
        ? { name, result: 'skipped', seconds: 0, slow: [], reasons }
        : await runCommand(name, command, seed)
    outcomes.push(outcome)
    report(outcome)
    if (outcome.result === 'passed') keepTime(job, outcome.seconds)
  }
  return outcomes
}

function isBuildOutdated(files: readonly string[]): boolean {
  const modifiedMs = (file: string) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0
  const builtMs = modifiedMs('dist/cli.cjs')
  return files.some((file) => BUILD_INPUT.test(file) && modifiedMs(file) > builtMs)
}

function report(outcome: Outcome): void {
  say(line(outcome))
  for (const why of [...outcome.reasons, ...outcome.slow]) say(`  ${why.slice(0, 300)}`)
  if (outcome.result === 'failed') say(`  full output: ${outcome.log}`)
}

function plan(jobs: readonly Job[]): string {
  const durations = durationsOf(jobs)
  const width = process.stdout.columns || Infinity
  const rows = jobs.flatMap(({ name, area, covers }, i) => {
    const row = `  ${name.padEnd(16)} ${durations.each[i]!.padStart(7)}  ${covers}`.slice(0, width)
    return area === jobs[i - 1]?.area ? row : [`${area.name}: for changes to ${area.after}`, row]
  })
  return [
    ...rows,
    `${'total'.padEnd(18)} ${durations.total.padStart(7)}`,
    ...durations.legend,
  ].join('\n')
}

function line({ name, result, seconds, slow }: Outcome): string {
  const figures = slow.length === 0 ? '' : `  ${slow.length} slow`
  const shown = result === 'failed' ? 'FAILED' : result
  return `${name.padEnd(14)} ${shown.padEnd(7)} ${clock(seconds).padStart(6)}${figures}`
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
