// The project of a fixture's brokers. `samsa run` and `samsa embed` read it once, and pass it on in
// the options. Brokers whose options name no project, such as those of containers, have none.
import path from 'node:path'
import { currentTestFile, isTestRunner } from '../../../base/test-runner.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { isInside } from '../../../storage/fs/path.ts'
import { synonymsOf } from '../../config/keys/index.ts'
import { declaredFolder, type ProjectHost } from '../../project/folder.ts'
import { type ProjectChoice, resolveProject } from '../../project/resolve.ts'
import type { Inheritance, TemporaryBroker } from '../../project/temporary.ts'
import type { StartKafkaOptions } from '../arguments/start-options.ts'

/** `samsa run --no-project` sets this to false, for the fixtures that its command starts. */
export const RUN_PROJECT = 'SAMSA_RUN_PROJECT'

const INHERITED = Symbol('inherited')

/** Returns the part of the chosen project that a broker takes. Rejects with StartFailure. */
export async function readInheritance(
  host: ProjectHost,
  broker: TemporaryBroker,
  choice: ProjectChoice,
  from?: string,
): Promise<Inheritance | undefined> {
  const isOff = choice === true && host.environment[RUN_PROJECT] === 'false'
  const file = await resolveProject(host, !isOff && choice, from)
  return file && (await import('../../project/temporary.ts')).inheritanceOf(host, file, broker)
}

/** Returns options whose brokers have this project, unless the option `project` is added to them. */
export function withInheritance<Options extends object>(
  options: Options,
  inherited: Inheritance | undefined,
): Options {
  return { ...options, [INHERITED]: inherited }
}

export function inheritanceIn(options: object): Inheritance | undefined {
  return (options as { readonly [INHERITED]?: Inheritance })[INHERITED]
}

/** Rejects with StartFailure. */
export async function projectOf(options: StartKafkaOptions): Promise<Inheritance | undefined> {
  const { project } = options
  if (project === undefined) return inheritanceIn(options)
  const from = searchStart()
  if (from === undefined && project === true) return undefined
  const inherited = await readInheritance(processHost(), 'fixture', project, from)
  // A test's folder is absolute, and a failure report reads better without it.
  return (
    inherited && { ...inherited, path: from ? path.relative('.', inherited.path) : inherited.path }
  )
}

/** Returns the broker's configuration keys. The options' own win over the project's. */
export function configOf(options: StartKafkaOptions): Readonly<Record<string, string>> {
  const inherited = Object.entries(inheritanceIn(options)?.config ?? {})
  if (inherited.length === 0) return options.config ?? {}
  // The project's log.retention.ms would take precedence over a test's log.retention.hours.
  const replaced = new Set(Object.keys(options.config ?? {}).flatMap(synonymsOf))
  const kept = inherited.filter(([name]) => !replaced.has(name))
  return { ...Object.fromEntries(kept), ...options.config }
}

/**
 * Returns the option `project` that a test in `folder` needs, or undefined if brokers with these
 * options have its project already. A test outside any project accepts that of `samsa run`.
 */
export function projectOptionFor(
  folder: string,
  options: StartKafkaOptions,
): string | false | undefined {
  const host = processHost()
  const given = inheritanceIn(options)
  const own = declaredFolder(host, folder)
  if (own === undefined) return given?.broker === 'fixture' ? false : undefined
  const isSame = given !== undefined && host.fs.realPath!(given.folder) === host.fs.realPath!(own)
  return isSame ? undefined : own
}

function processHost(): ProjectHost {
  const absolute = (name: string): string => path.resolve(name)
  return { fs: nodeFileSystem(), environment: process.env, machine: { absolute } }
}

/**
 * A runner in a monorepo has one working directory for the tests of every package, so the search
 * starts at the test file. Returns undefined if the working directory has been deleted.
 */
function searchStart(): string | undefined {
  try {
    const directory = process.cwd()
    const file = currentTestFile()
    if (file === undefined) return '.'
    // The main module may be a runner's own program.
    const isProgram =
      file.includes('node_modules') || !(isInside(file, directory) || isTestRunner())
    if (file === process.argv[1] && isProgram) return '.'
    const folder = path.dirname(file)
    return isInside(file, directory) || declaredFolder(processHost(), folder) ? folder : '.'
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
    return undefined
  }
}
