// `samsa exercise start` writes the task and a starter project. It never replaces a file.
import path from 'node:path'
import { makeDirectory } from '../../../storage/fs/durable-directory.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../config/start-failure.ts'
import { type CommandContext, readText } from '../shared/context.ts'
import { builtFiles } from '../shared/built-files.ts'
import { withProgramName } from '../shared/hints.ts'
import type { Exercise } from '../../grader/catalog.ts'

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
  options: { readonly language: string | undefined; readonly folder: string },
): void {
  const { folder } = options
  const language = LANGUAGES.get(options.language ?? '')
  if (language === undefined && options.language !== undefined) {
    throw usageFailure(
      `Invalid value '${options.language}' for --language: expected python, javascript or java. ` +
        'For any other language, omit --language to get only the task.',
    )
  }
  const read = (...parts: string[]): string => readText(context, path.join(templates(), ...parts))
  const check = `samsa exercise check ${exercise.name} -- ${language?.run ?? 'YOUR COMMAND'}`
  const commands = withProgramName(
    language ? `${language.install}\n${check}` : check,
    context.program,
  )
  const rules = read('rules.md').replace('COMMANDS', () => commands)
  const task = withProgramName(read(exercise.name, 'TASK.md'), context.program)
  const files = new Map([['TASK.md', `${task}\n${rules}`]])
  if (language !== undefined) {
    files.set(language.program, read(exercise.name, language.program))
    files.set(language.manifest, read('manifests', language.manifest))
  }
  writeAll(context, folder, files)
  const quoted = /[^\w./\\:-]/.test(folder) ? `"${folder}"` : folder
  context.out(
    `Wrote ${[...files.keys()].join(', ')} to ${folder}\n` +
      (language ? '' : 'For a starter project, add --language python, javascript or java.\n') +
      `Read TASK.md, then run:\n\n${`cd ${quoted}\n${commands}`.replaceAll(/^/gm, '  ')}\n`,
  )
}

function writeAll(
  { fs }: CommandContext,
  folder: string,
  files: ReadonlyMap<string, string>,
): void {
  try {
    const existing = [...files.keys()].find((name) => fs.stat(path.resolve(folder, name)))
    if (existing !== undefined) {
      throw new StartFailure(
        `${path.join(folder, existing)} already exists, so nothing was written. Choose another ` +
          'folder with --dir.',
        EXIT_FAILURE,
      )
    }
    makeDirectory(fs, path.resolve(folder))
    for (const [name, text] of files) writeFile(fs, path.resolve(folder, name), Buffer.from(text))
  } catch (error) {
    if (error instanceof StartFailure || !codeOf(error)) throw error
    throw new StartFailure(`Cannot write to ${folder}: ${codeOf(error)}.`, EXIT_FAILURE)
  }
}

/** The build copies exercises/ into dist/, which every form of the package contains. */
function templates(): string {
  return path.join(builtFiles(), import.meta.url.endsWith('.ts') ? '..' : '', 'exercises')
}
