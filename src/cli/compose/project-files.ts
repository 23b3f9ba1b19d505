// Finds a project's files as Compose does, and chooses the name of the override file.
import path from 'node:path'
import { wrapText } from '../../../base/wrap.ts'
import type { Environment } from '../../config/environment.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { variablesIn } from './env-file.ts'
import { isGenerated } from './override-file.ts'
import { listOf } from './project.ts'

export interface FileOptions {
  readonly file: readonly string[]
  readonly 'env-file': readonly string[]
  readonly 'project-directory': string | undefined
}

export interface ProjectFiles {
  /** The user's Compose files, in the order in which they are merged. */
  readonly sources: readonly string[]
  readonly envFiles: readonly string[]
  readonly override: string
  /** Whether Compose finds all files, including the override, without -f. */
  readonly isAutomatic: boolean
}

/** Both lists are in Compose's order of preference. It loads one file from each. */
const BASE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDE_NAMES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
]

/** Throws StartFailure. */
export function findProjectFiles(context: CommandContext, options: FileOptions): ProjectFiles {
  const { file, 'env-file': given, 'project-directory': directory } = options
  if (file.length > 0) return { ...namedFiles(context, file), envFiles: given }
  const chosen = given.length > 0 ? given : listOf(context.environment['COMPOSE_ENV_FILES'])
  const local = existingFiles(context, directory ?? '.', ['.env'])
  const listedFiles = filesIn(variablesOf(context, chosen.length > 0 ? chosen : local))
  const files = listedFiles
    ? namedFiles(context, listedFiles)
    : defaultFiles(context, directory ?? '.')
  const home = directory ?? path.dirname(files.sources[0]!)
  if (chosen.length > 0 || local.length === 0 || path.relative(home, directory ?? '.') === '') {
    return { ...files, envFiles: given }
  }
  // With -f, Compose would no longer read the .env file in the working directory.
  return { ...files, envFiles: [...existingFiles(context, home, ['.env']), ...local] }
}

/** Returns the profiles in COMPOSE_PROFILES, which Compose enables unless --profile is given. */
export function defaultProfiles(
  context: CommandContext,
  { sources, envFiles }: ProjectFiles,
  directory = path.dirname(sources[0]!),
): string[] {
  const chosen = envFiles.length > 0 ? envFiles : listOf(context.environment['COMPOSE_ENV_FILES'])
  const files = chosen.length > 0 ? chosen : existingFiles(context, directory, ['.env'])
  return listOf(variablesOf(context, files)['COMPOSE_PROFILES'])
}

/** Returns the override files that earlier runs wrote for these sources, with or without -f. */
export function findGenerated(
  context: CommandContext,
  { sources, override }: ProjectFiles,
): string[] {
  const candidates = sources.flatMap((source) => {
    const directory = path.dirname(source)
    const isBase = existingFiles(context, directory, BASE_NAMES)[0] === path.normalize(source)
    return [
      withInfix(source, 'samsa'),
      ...(isBase ? existingFiles(context, directory, OVERRIDE_NAMES) : []),
    ]
  })
  const others = candidates.filter((file) => path.relative(file, override) !== '')
  return [override, ...new Set(others)].filter(
    (file) => context.fs.stat(file)?.kind === 'file' && isGenerated(readText(context, file)),
  )
}

type ComposeFiles = Omit<ProjectFiles, 'envFiles'>

function variablesOf(context: CommandContext, envFiles: readonly string[]): Environment {
  return variablesIn(
    envFiles.map((file) => readText(context, file)),
    context.environment,
  )
}

function filesIn({
  COMPOSE_FILE: list,
  COMPOSE_PATH_SEPARATOR: separator,
}: Environment): string[] | undefined {
  return list ? list.split(separator || path.delimiter) : undefined
}

function namedFiles(context: CommandContext, files: readonly string[]): ComposeFiles {
  if (files.includes('-')) throw usageFailure("Invalid value '-' for --file: expected a file name.")
  const generated = files.filter((file) => isGenerated(readText(context, file)))
  const sources = files.filter((file) => !generated.includes(file))
  if (sources.length === 0) {
    throw usageFailure(`Samsa wrote ${files[0]}. Name your own Compose file with -f.`)
  }
  return { sources, override: generated[0] ?? withInfix(sources[0]!, 'samsa'), isAutomatic: false }
}

function defaultFiles(context: CommandContext, start: string, directory = start): ComposeFiles {
  const [base] = existingFiles(context, directory, BASE_NAMES)
  if (base === undefined) {
    const parent = path.join(directory, '..')
    if (path.resolve(parent) !== path.resolve(directory))
      return defaultFiles(context, start, parent)
    throw noComposeFile(context, start)
  }
  const overrides = existingFiles(context, directory, OVERRIDE_NAMES)
  const generated = overrides.find((file) => isGenerated(readText(context, file)))
  const own = overrides.find((file) => file !== generated)
  if (own === undefined) {
    return {
      sources: [base],
      override: generated ?? withInfix(base, 'override'),
      isAutomatic: true,
    }
  }
  if (generated === undefined) return namedFiles(context, [base, own])
  throw new StartFailure(
    `Compose loads only one override file, and you now have ${own}.\n` +
      `Delete Samsa's ${generated}, and run this command again.`,
    EXIT_FAILURE,
  )
}

function noComposeFile({ fs }: CommandContext, directory: string): StartFailure {
  const lines = [
    'Found no compose.yaml or docker-compose.yml here or in a parent folder.',
    'Run this command in your project, or name the file with -f.',
  ]
  try {
    const names = fs.readdir(directory).filter((name) => /compose.*(?<!\.samsa)\.ya?ml$/.test(name))
    if (names.length > 0)
      lines.push(wrapText(`This folder has ${names.toSorted().join(', ')}.`).join('\n'))
  } catch {
    // The list is only a hint.
  }
  return usageFailure(lines.join('\n'))
}

function existingFiles(
  { fs }: CommandContext,
  directory: string,
  names: readonly string[],
): string[] {
  return names
    .map((name) => path.join(directory, name))
    .filter((file) => fs.stat(file)?.kind === 'file')
}

function withInfix(file: string, infix: string): string {
  const { dir, name, ext } = path.parse(file)
  return path.join(dir, `${name}.${infix}${ext === '.yml' ? ext : '.yaml'}`)
}
