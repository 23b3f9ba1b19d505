// `samsa exercise` lists the exercises, writes their starter projects and checks solutions.
import { EXIT_FAILURE, usageFailure } from '../../config/start-failure.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { table } from '../shared/table.ts'
import { type Exercise, exerciseNamed, EXERCISES } from '../../grader/catalog.ts'
import { checkExercise } from '../../grader/check.ts'
import { indented, reportText } from '../../grader/report.ts'
import { writeStarter } from './starter.ts'

const DEFAULT_TIMEOUT_SECONDS = 30
const EXIT_INTERRUPTED = 130

export const exerciseDeclaration = {
  name: 'exercise',
  summary:
    'Practice Kafka in any language: write a small program, and let Samsa check it under ' +
    'crashes, retries and rebalances',
  operands: ['[ACTION]', '[NAME]', '--', '[COMMAND...]'],
  actions: {
    list: 'List the exercises (default)',
    start: 'Write the task and a starter project for the exercise NAME',
    check: 'Run COMMAND against a temporary broker, and exit with 0 if it solves NAME',
  },
  options: {
    language: {
      type: 'string',
      short: 'l',
      value: 'NAME',
      doc: 'With start: write a starter in python, javascript or java (default: only the task)',
    },
    dir: {
      type: 'string',
      value: 'FOLDER',
      doc: 'With start: write to FOLDER (default: a folder named after the exercise)',
    },
    timeout: {
      type: 'string',
      value: 'SECONDS',
      doc:
        'With check: report a hang if a step takes this long, or connecting three times as long ' +
        `(default: ${DEFAULT_TIMEOUT_SECONDS})`,
    },
    timeline: {
      type: 'string',
      value: 'FILE',
      doc: 'With check: write the timeline of a failure to FILE (default: NAME-timeline.html)',
    },
    verbose: { type: 'boolean', short: 'v', doc: "With check: show the program's output live" },
    json: { type: 'boolean', doc: 'Print the list or the result as JSON' },
  },
  examples: [
    'samsa exercise',
    'samsa exercise start ordered-events --language python',
    'samsa exercise check ordered-events -- python3 main.py',
  ],
} as const satisfies CommandDeclaration

type Options = Arguments<typeof exerciseDeclaration>['options']

export async function exercise(context: CommandContext, words: readonly string[]): Promise<number> {
  const end = words.includes('--') ? words.indexOf('--') : words.length
  const [first, second = '-'] = words
  // Otherwise an option of the learner's command would be reported as an unknown option of Samsa.
  if (first === 'check' && end === words.length && !second.startsWith('-')) {
    throw missingCommand(exerciseNamed(second))
  }
  const declaration = { ...exerciseDeclaration, operands: ['[ARGUMENT...]'] }
  const { options, operands } = parseArguments(declaration, words.slice(0, end))
  const [action = 'list', name, extra] = operands
  const command = words.slice(end + 1)
  if (!Object.hasOwn(exerciseDeclaration.actions, action)) {
    throw usageFailure(`Unknown action '${action}': expected list, start or check.`)
  }
  if (action === 'check') {
    const chosen = exerciseNamed(name)
    if (command.length > 0 && extra === undefined) return check(context, chosen, command, options)
    throw missingCommand(chosen)
  }
  const unexpected = (action === 'list' ? name : extra) ?? command[0]
  if (unexpected !== undefined) {
    throw usageFailure(
      `Unexpected argument '${unexpected}'. Run 'samsa exercise --help' for usage.`,
    )
  }
  if (action === 'list') list(context, options.json)
  else {
    const chosen = exerciseNamed(name)
    writeStarter(context, chosen, {
      language: options.language,
      folder: options.dir ?? chosen.name,
    })
  }
  return 0
}

function missingCommand({ name }: Exercise): Error {
  return usageFailure(
    `Put the command that runs your program after --, as in 'samsa exercise check ${name} -- ` +
      "python3 main.py'.",
  )
}

function list(context: CommandContext, isJson: boolean): void {
  const all = EXERCISES.map(({ name, title, lesson }, i) => ({
    number: i + 1,
    name,
    title,
    lesson,
  }))
  if (isJson) return context.out(`${JSON.stringify(all, null, 2)}\n`)
  const rows = all.map((one) => [String(one.number), one.name, one.title, String(one.lesson)])
  const next =
    'Begin with: samsa exercise start ordered-events --language python\n' +
    'Starters exist for python, javascript and java. For the lessons: samsa learn\n'
  const lines = table([['#', 'NAME', 'TASK', 'LESSON'], ...rows])
  context.out(`${lines.join('\n')}\n\n${withProgramName(next, context.program)}`)
}

async function check(
  context: CommandContext,
  chosen: Exercise,
  command: readonly string[],
  options: Options,
): Promise<number> {
  const { timeout = String(DEFAULT_TIMEOUT_SECONDS) } = options
  if (!/^[1-9]\d{0,4}$/.test(timeout)) {
    throw usageFailure(
      `Invalid value '${timeout}' for --timeout: expected seconds from 1 to 99999.`,
    )
  }
  context.error(`Checking ${chosen.name}: ${chosen.title}\n`)
  const report = await checkExercise(context, chosen, {
    command,
    timeoutMs: Number(timeout) * 1000,
    timeline: options.timeline ?? `${chosen.name}-timeline.html`,
    say: (text) => context.error(indented(text, '    ')),
    print: (line) => {
      if (options.verbose) context.error(`  ${line}\n`)
    },
  })
  if (report === undefined) return EXIT_INTERRUPTED
  if (options.json) context.out(`${JSON.stringify(report, null, 2)}\n`)
  else if (report.passed) context.out(withProgramName(reportText(report), context.program))
  else context.out(reportText(report))
  return report.passed ? 0 : EXIT_FAILURE
}
