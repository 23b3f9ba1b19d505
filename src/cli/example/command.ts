// `samsa example` lists the examples, runs one, or copies one as a new project.
import path from 'node:path'
import { TERMINAL_COLUMNS, wrapText } from '../../../base/wrap.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { packageRoot } from '../shared/project/samsa-dependency.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { PROGRAM_NAME_VARIABLE } from '../../platform/shell.ts'
import { shellWord, withProgramName } from '../shared/hints.ts'
import { table } from '../shared/table.ts'
import { type Example, exampleNamed, EXAMPLES } from './catalog.ts'
import { writeNewFiles } from '../shared/project/files.ts'
import { projectFiles } from './project.ts'

/** The width of the list's first two columns. */
const NEEDS_COLUMN = 50

export const exampleDeclaration = {
  name: 'example',
  summary: 'Run a demo application with its own broker, or copy it to start your own project',
  operands: ['[ACTION]', '[NAME]', '[DIR]'],
  actions: {
    list: 'List the examples and what each one needs (default)',
    run: 'Run the example NAME, and pass it any options after NAME',
    copy: 'Copy the example NAME to DIR (default: ./NAME). Never overwrites a file',
  },
  options: {
    json: { type: 'boolean', actions: ['list'], doc: 'Print the list as JSON' },
  },
  examples: [
    'samsa example',
    'samsa example run smart-meter',
    'samsa example run smart-meter --mqtt mqtt://localhost:1883',
    'samsa example copy activity my-site',
  ],
} as const satisfies CommandDeclaration

export async function example(context: CommandContext, words: readonly string[]): Promise<number> {
  const end = words[0] === 'run' ? 2 : words.length
  const { options, operands } = parseArguments(exampleDeclaration, words.slice(0, end))
  const [action = 'list', name, folder] = operands
  if (!Object.hasOwn(exampleDeclaration.actions, action)) {
    const isName = EXAMPLES.some((one) => one.name === action)
    const hint = isName ? ` Did you mean 'samsa example run ${action}'?` : ''
    throw usageFailure(`Unknown action '${action}': expected list, run or copy.${hint}`)
  }
  checkActionOptions(exampleDeclaration, action, options)
  if (action === 'run') return run(context, exampleNamed(name), words.slice(end))
  if (action === 'copy') await copy(context, exampleNamed(name), folder)
  else if (name === undefined) list(context, options.json)
  else throw usageFailure(`Unexpected argument '${name}'. Run 'samsa example --help' for usage.`)
  return 0
}

function list(context: CommandContext, isJson: boolean): void {
  const all = EXAMPLES.map(({ name, summary, needs }) => ({ name, summary, needs }))
  if (isJson) return context.out(`${JSON.stringify(all, null, 2)}\n`)
  const rows = all.flatMap(({ name, summary, needs }) => {
    const lines = wrapText(needs.join(', ') || 'only Node.js', TERMINAL_COLUMNS - NEEDS_COLUMN)
    return lines.map((line, i) => (i === 0 ? [name, summary, line] : ['', '', line]))
  })
  const next =
    'Run one:        samsa example run smart-meter\n' +
    'Make it yours:  samsa example copy smart-meter\n'
  const lines = table([['NAME', 'SHOWS', 'NEEDS'], ...rows])
  context.out(`${lines.join('\n')}\n\n${withProgramName(next, context.program)}`)
}

async function run(
  context: CommandContext,
  { name, script }: Example,
  words: readonly string[],
): Promise<number> {
  const root = packageRoot(context, 'the examples')
  if (words.includes('--help') || words.includes('-h')) {
    const source = readText(context, path.join(root, 'examples', name, script ?? 'src/main.ts'))
    context.out(withProgramName(helpOf(name, source), context.program))
    return 0
  }
  const environment = { ...context.environment, [PROGRAM_NAME_VARIABLE]: context.program }
  const start = (command: readonly string[]): Promise<number> =>
    context.run(command, environment, undefined, { endsWithParent: true })
  if (script === undefined) {
    const node = 'bun' in process.versions || 'deno' in process.versions ? 'node' : process.execPath
    // Node warns about a timer in kafkajs, and about url.parse() in MQTT.js.
    const quiet = ['--disable-warning=TimeoutNegativeWarning', '--disable-warning=DEP0169']
    const bundle = path.join(root, 'dist', 'examples', `${name}.js`)
    const options = words[0] === '--' ? words.slice(1) : words
    return start([node, ...quiet, bundle, ...options])
  }
  const needsBash = (advice: string) =>
    new StartFailure(
      `The example ${name} needs bash. ${advice}, or run 'samsa example' for the examples that ` +
        'need only Node.js.',
      EXIT_FAILURE,
    )
  if (process.platform === 'win32') throw needsBash('Run it in WSL')
  try {
    const file = path.join(root, 'examples', name, script)
    return await start(['bash', file, ...words])
  } catch (error) {
    throw error instanceof StartFailure ? needsBash('Add bash to the PATH') : error
  }
}

/** The opening comment of an example's main file describes it, and lists its options. */
function helpOf(name: string, source: string): string {
  const command = `samsa example run ${name}`
  const comment = /^((#|\/\/) .*\r?\n)+/m.exec(source)?.[0] ?? ''
  const entries = comment
    .replaceAll(/^(#|\/\/) /gm, '')
    .replaceAll(/(\.\/)?\w+\.sh\b/g, command)
    .split(/\n(?= {2}\S|Set )/)
    .map((entry) => {
      const [option = ''] = /^ {2}\S+( \S+)*/.exec(entry) ?? []
      const text = entry.slice(option.length).replaceAll(/\s+/g, ' ').trim()
      return [option, ...wrapText(text, TERMINAL_COLUMNS - 6)].join(option ? '\n      ' : '\n')
    })
  return `Usage: ${command} [OPTIONS]\n${entries.join('\n')}\n`
}

async function copy(context: CommandContext, chosen: Example, folder = chosen.name): Promise<void> {
  writeNewFiles(folder, await projectFiles(packageRoot(context, 'the examples'), chosen))
  const needs = chosen.needs.length > 0 ? `It needs ${chosen.needs.join(', ')}.\n` : ''
  context.out(
    `Copied ${chosen.name} to ${folder}. Its README.md explains the code.\n${needs}\n` +
      `  cd ${shellWord(folder)}\n  npm install\n  npm start\n  npm test\n`,
  )
}
