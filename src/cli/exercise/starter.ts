// `samsa exercise start` writes the task and a starter project. It never replaces a file.
import path from 'node:path'
import { usageFailure } from '../../../base/start-failure.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { builtFiles } from '../shared/built-files.ts'
import { shellWord, withProgramName } from '../shared/hints.ts'
import type { Exercise } from '../../grader/catalog.ts'
import type { Stage } from '../../grader/course/stages.ts'
import { type Files, writeNewFiles } from '../shared/project/files.ts'
import { packageRoot } from '../shared/project/samsa-dependency.ts'
import { chaptersIn, protocolJson, pythonStarter, typescriptStarter } from './broker-starter.ts'

interface StarterOptions {
  readonly language: string | undefined
  readonly folder: string
}

interface Language {
  readonly program: string
  /** The file that declares the dependencies. All exercises share it. */
  readonly manifest: string
  readonly install: string
  readonly run: string
}

const PYTHON = process.platform === 'win32' ? 'python' : 'python3'
const VENV_PYTHON = process.platform === 'win32' ? '.venv\\Scripts\\python' : '.venv/bin/python'

export const LANGUAGES: ReadonlyMap<string, Language> = new Map(
  Object.entries({
    python: {
      program: 'main.py',
      manifest: 'requirements.txt',
      install: `${PYTHON} -m venv .venv\n${VENV_PYTHON} -m pip install -r requirements.txt`,
      run: `${VENV_PYTHON} main.py`,
    },
    javascript: {
      program: 'main.js',
      manifest: 'package.json',
      install: 'npm install',
      run: 'node main.js',
    },
    java: {
      program: 'Main.java',
      manifest: 'pom.xml',
      install: 'mvn -q dependency:copy-dependencies -DoutputDirectory=lib',
      run: 'java -cp "lib/*" Main.java',
    },
  }),
)

/** Without a language, writes only the task. */
export function writeStarter(
  context: CommandContext,
  exercise: Exercise,
  options: StarterOptions,
): void {
  const { folder } = options
  const language = LANGUAGES.get(options.language ?? '')
  if (language === undefined && options.language !== undefined) {
    throw unknownLanguage(options.language, 'python, javascript or java')
  }
  const read = (...parts: string[]): string => readText(context, path.join(templates(), ...parts))
  const check = `samsa exercise check ${exercise.name} -- ${language?.run ?? 'YOUR COMMAND'}`
  const commands = withProgramName(
    language ? `${language.install}\n${check}` : check,
    context.programAnywhere,
  )
  const rules = read('rules.md').replace('COMMANDS', () => commands)
  const task = withProgramName(read(exercise.name, 'TASK.md'), context.programAnywhere)
  const files = new Map([['TASK.md', `${task}\n${rules}`]])
  if (language !== undefined) {
    files.set(language.program, read(exercise.name, language.program))
    files.set(language.manifest, read('manifests', language.manifest))
  }
  const contents = new Map([...files].map(([name, text]) => [name, Buffer.from(text)]))
  writeNewFiles(folder, contents, 'Choose another folder with --dir.')
  context.out(
    `Wrote ${[...files.keys()].join(', ')} to ${folder}\n` +
      (language ? '' : 'For a starter project, add --language python, javascript or java.\n') +
      `Read TASK.md, then run:\n\n${commandsIn(folder, commands)}`,
  )
}

/** Writes the chapters, and a broker in which the earlier stages are solved. */
export async function writeBrokerStarter(
  context: CommandContext,
  stage: Stage,
  { language, folder }: StarterOptions,
): Promise<void> {
  const check = withProgramName(`samsa exercise check ${stage.name} --`, context.programAnywhere)
  let project: Files = new Map([['protocol.json', protocolJson()]])
  let commands = `${check} YOUR COMMAND`
  if (language === 'typescript') {
    project = await typescriptStarter(templates(), stage, packageRoot(context, 'samsa/protocol'))
    commands = `npm install\n${check} node src/main.ts`
  } else if (language === 'python') {
    project = pythonStarter(templates(), stage.stage)
    commands = `${check} ${PYTHON} main.py`
  } else if (language !== undefined) throw unknownLanguage(language, 'typescript or python')
  const advice =
    `To continue with your own code, just check ${stage.name}. For a new project, ` +
    'choose another folder with --dir.'
  const chapters = chaptersIn(templates('docs/course'), context.programAnywhere)
  writeNewFiles(folder, new Map([...chapters, ...project]), advice)
  context.out(
    `Wrote the chapters${language ? ' and a starter' : ''} to ${folder}\n` +
      (language
        ? `The comments "TODO Stage ${stage.stage}" mark the code that you write.\n`
        : 'For a starter project, add --language typescript or python.\n') +
      `Read course/README.md and course/${stage.chapter}, then run:\n\n${commandsIn(folder, commands)}`,
  )
}

/** Returns advice if the starter is in `folder`, but the command looks for its program here. */
export function starterFolderAdvice(
  { fs }: CommandContext,
  folder: string,
  command: readonly string[],
): string | undefined {
  const hasStarter = (place: string): boolean =>
    ['TASK.md', 'course/README.md'].some((file) => exists(fs, `${place}/${file}`))
  if (hasStarter('.') || !hasStarter(folder)) return undefined
  if (command.some((word) => word.includes(folder))) return undefined
  return `This folder has no starter. Run 'cd ${folder}', and repeat the check there.`
}

function exists(fs: CommandContext['fs'], file: string): boolean {
  try {
    return fs.stat(file) !== undefined
  } catch (error) {
    if (codeOf(error) === '') throw error
    return false
  }
}

function unknownLanguage(language: string, expected: string): Error {
  return usageFailure(
    `Invalid value '${language}' for --language: expected ${expected}. For any other language, ` +
      'omit --language to get only the task.',
  )
}

function commandsIn(folder: string, commands: string): string {
  return `${`cd ${shellWord(folder)}\n${commands}`.replaceAll(/^/gm, '  ')}\n`
}

/** The build copies these folders into dist/, which every form of the package contains. */
function templates(folder: 'exercises' | 'docs/course' = 'exercises'): string {
  return path.join(builtFiles(), import.meta.url.endsWith('.ts') ? '..' : '', folder)
}
