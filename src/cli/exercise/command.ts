// `samsa exercise` lists the exercises, writes their starter projects and checks solutions.
import { rewrapFailure } from '../../../base/failure-kind.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { splitCommand } from '../shared/child-command.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { table } from '../shared/table.ts'
import { CATALOG, type Exercise, exerciseNamed, EXERCISES } from '../../grader/catalog.ts'
import { checkExercise, type CheckOptions } from '../../grader/check.ts'
import { checkStages } from '../../grader/course/check.ts'
import { type Stage, STAGES } from '../../grader/course/stages.ts'
import { wrapIndented, reportText, scoreText, wasInterrupted } from '../../grader/report.ts'
import { COURSE, courseOptions, rejectCourseOptions, stagesThrough } from './course-options.ts'
import { launch } from './launcher.ts'
import { starterFolderAdvice, writeBrokerStarter, writeStarter } from './starter.ts'

const DEFAULT_TIMEOUT_SECONDS = 30
const STAGE_TIMEOUT_SECONDS = 10
const DEFAULT_PORT = 9092
const MAX_FIRST_PORT = 64_000
const EXIT_INTERRUPTED = 130

export const exerciseDeclaration = {
  name: 'exercise',
  summary:
    'Practice Kafka in any language: write a small program or your own broker, and let Samsa ' +
    'check it under crashes, retries and rebalances',
  operands: ['[ACTION]', '[NAME]', '--', '[COMMAND...]'],
  actions: {
    list: 'List the exercises (default)',
    start: 'Write the task and a starter project for the exercise NAME',
    check: 'Run COMMAND, and exit with 0 if it solves NAME. The name broker grades all stages',
    run: 'Run COMMAND as the brokers of the stage NAME, and control them by hand',
  },
  options: {
    language: {
      type: 'string',
      short: 'l',
      value: 'NAME',
      actions: ['start'],
      doc:
        'Write a starter in python, javascript or java, or for a broker in ' +
        'typescript or python (default: only the task)',
    },
    dir: {
      type: 'string',
      value: 'FOLDER',
      actions: ['start'],
      doc: 'Write to FOLDER (default: NAME, or my-broker for a broker)',
    },
    timeout: {
      type: 'string',
      value: 'SECONDS',
      actions: ['check', 'run'],
      doc:
        'Report a hang if a step takes this long, or connecting three times as long ' +
        `(default: ${DEFAULT_TIMEOUT_SECONDS}, or ${STAGE_TIMEOUT_SECONDS} for a broker)`,
    },
    timeline: {
      type: 'string',
      value: 'FILE',
      actions: ['check'],
      doc: 'Write the timeline of a failed client to FILE (default: NAME-timeline.html)',
    },
    through: {
      type: 'string',
      value: 'N',
      actions: ['check'],
      doc: `With the name broker, grade only stages 1 to N (default: ${STAGES.length})`,
    },
    scenario: {
      type: 'string',
      value: 'N',
      actions: ['check'],
      doc: 'Run one scenario of a stage, by its number or a part of its title (default: all)',
    },
    'random-seed': {
      type: 'string',
      value: 'N',
      actions: ['check'],
      doc: "Repeat the requests of a broker's stress scenario (default: a new seed)",
    },
    keep: {
      type: 'boolean',
      actions: ['check'],
      doc: "Keep a broker's data directories, and print their paths",
    },
    port: {
      type: 'string',
      value: 'PORT',
      actions: ['run'],
      doc: `Use the first free ports from PORT on (default: ${DEFAULT_PORT})`,
    },
    verbose: {
      type: 'boolean',
      short: 'v',
      actions: ['check'],
      doc: "Show the program's output live",
    },
    json: {
      type: 'boolean',
      actions: ['list', 'check'],
      doc: 'Print the list or the result as JSON',
    },
  },
  examples: [
    'samsa exercise',
    'samsa exercise start ordered-events --language python',
    'samsa exercise check ordered-events -- python3 main.py',
    'samsa exercise start broker-1 --language typescript',
    'samsa exercise check broker-2 --scenario stress --keep -- python3 main.py',
    'samsa exercise check broker --through 3 --json -- python3 main.py',
    'samsa exercise run broker-6 -- python3 main.py',
  ],
} as const satisfies CommandDeclaration

type Target = Exercise | Stage | typeof COURSE
type Options = Arguments<typeof exerciseDeclaration>['options']

export async function exercise(context: CommandContext, words: readonly string[]): Promise<number> {
  const { own, command } = splitCommand(exerciseDeclaration, words)
  const declaration = { ...exerciseDeclaration, operands: ['[ARGUMENT...]'] }
  const { options, operands } = parseArguments(declaration, own)
  const [action = 'list', name] = operands
  if (!Object.hasOwn(exerciseDeclaration.actions, action)) {
    throw usageFailure(`Unknown action '${action}': expected list, start, check or run.`)
  }
  checkActionOptions(exerciseDeclaration, action, options)
  if (action === 'check' && 'topics' in targetNamed(name)) rejectCourseOptions(options)
  if (action === 'check' || action === 'run') {
    const chosen = targetNamed(name)
    if (command.length === 0) throw missingCommand(action, chosen)
    if (action === 'check') {
      const exitCode = await check(context, chosen, command, options)
      if (exitCode === EXIT_FAILURE && STAGES.some(({ stage }) => String(stage) === name)) {
        context.error(`If your program is a broker, use the name broker-${name}.\n`)
      }
      return exitCode
    }
    if (!('stage' in chosen)) {
      throw usageFailure(`Cannot run ${chosen.name}: expected broker-1 to broker-6. Use check.`)
    }
    const firstPort = portOf(options)
    await launch(context, chosen, command, { timeoutMs: timeoutMsOf(chosen, options), firstPort })
    return 0
  }
  const unexpected = (action === 'list' ? name : undefined) ?? command[0]
  if (unexpected !== undefined) {
    throw usageFailure(
      `Unexpected argument '${unexpected}'. Run 'samsa exercise --help' for usage.`,
    )
  }
  if (action === 'list') list(context, options.json)
  else {
    const chosen = exerciseNamed(name)
    const { language, dir } = options
    const starter = { language, folder: dir ?? starterFolderOf(chosen) }
    if ('stage' in chosen) await writeBrokerStarter(context, chosen, starter)
    else writeStarter(context, chosen, starter)
  }
  return 0
}

function starterFolderOf(chosen: Target): string {
  return 'topics' in chosen ? chosen.name : 'my-broker'
}

function targetNamed(name: string | undefined): Target {
  return name === COURSE.name ? COURSE : exerciseNamed(name)
}

function missingCommand(action: string, { name }: Target): Error {
  return usageFailure(
    `Put the command that runs your program after --, as in 'samsa exercise ${action} ${name} -- ` +
      "python3 main.py'.",
  )
}

function list(context: CommandContext, isJson: boolean): void {
  const all = CATALOG.map(({ name, title, lesson }, i) => ({
    number: i + 1,
    name,
    title,
    lesson,
  }))
  if (isJson) return context.out(`${JSON.stringify(all, null, 2)}\n`)
  const rows = all.map((one) => [String(one.number), one.name, one.title, String(one.lesson)])
  const [header, ...lines] = table([['#', 'NAME', 'TASK', 'LESSON'], ...rows])
  const text = `${header}
${lines.slice(0, EXERCISES.length).join('\n')}

Build your own Kafka broker:
${lines.slice(-STAGES.length).join('\n')}

Write a client, with a starter in python, javascript or java:
  samsa exercise start ordered-events --language python
Write a broker, with a starter in typescript or python:
  samsa exercise start broker-1 --language typescript
For the lessons: samsa learn
`
  context.out(withProgramName(text, context.program))
}

function portOf({ port = String(DEFAULT_PORT) }: Options): number {
  if (/^[1-9]\d*$/.test(port) && Number(port) <= MAX_FIRST_PORT) return Number(port)
  throw usageFailure(`Invalid value '${port}' for --port: expected 1 to ${MAX_FIRST_PORT}.`)
}

function timeoutMsOf(chosen: Target, options: Options): number {
  const seconds = 'topics' in chosen ? DEFAULT_TIMEOUT_SECONDS : STAGE_TIMEOUT_SECONDS
  const { timeout = String(seconds) } = options
  if (/^[1-9]\d{0,4}$/.test(timeout)) return Number(timeout) * 1000
  throw usageFailure(`Invalid value '${timeout}' for --timeout: expected seconds from 1 to 99999.`)
}

async function check(
  context: CommandContext,
  chosen: Target,
  command: readonly string[],
  options: Options,
): Promise<number> {
  const settings: CheckOptions = {
    command,
    timeoutMs: timeoutMsOf(chosen, options),
    timeline: options.timeline ?? `${chosen.name}-timeline.html`,
    report: (text) => context.error(wrapIndented(text, '    ')),
    print: (line) => {
      if (options.verbose) context.error(`  ${line}\n`)
    },
  }
  const isGrading = chosen === COURSE
  if (!isGrading && options.through !== undefined) {
    throw usageFailure("--through needs the name broker, as in 'check broker --through 3'.")
  }
  const stages = 'stage' in chosen ? [chosen] : stagesThrough(options.through)
  const course = courseOptions(stages, options, context.random)
  const title = options.through === undefined ? chosen.title : `Through stage ${stages.length}`
  context.error(`Checking ${chosen.name}: ${title}\n`)
  const elsewhere = starterFolderAdvice(context, starterFolderOf(chosen), command)
  const checking =
    'topics' in chosen
      ? checkExercise(context, chosen, settings)
      : checkStages(context, chosen.name, stages, { ...settings, ...course, isGrading })
  const report = await checking.catch((error: unknown) => {
    const isUnstarted = error instanceof StartFailure && error.kind?.name === 'program-not-started'
    throw isUnstarted && elsewhere ? rewrapFailure(error, `${error.message}\n${elsewhere}`) : error
  })
  // On a closed pipe, `out` exits with 0, which a script would take for a pass.
  const write = report.passed ? context.out : context.log
  if (options.json) write(`${JSON.stringify(report, null, 2)}\n`)
  else if (isGrading || (report.passed && course.scenario)) write(scoreText(report))
  else if (report.passed) write(withProgramName(reportText(report), context.program))
  else write(reportText(report))
  if (report.reason === 'crashed' && elsewhere) context.error(`${elsewhere}\n`)
  if (wasInterrupted(report)) return EXIT_INTERRUPTED
  return report.passed ? 0 : EXIT_FAILURE
}
