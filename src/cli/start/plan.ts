// Works out what `samsa start` is going to run, from its command line, the environment and
// samsa.yaml. `samsa restart` and `samsa reset` use the same plan for their checks.
import { createLogger, type Logger, type LogLevel } from '../../../base/logger.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { MIRROR_STATE } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { parseArguments } from '../shared/arguments.ts'
import type { Ports } from '../shared/broker-record.ts'
import { loadConfiguration } from '../shared/configuration.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { likeSettings } from '../shared/like-option.ts'
import type { ProjectFile } from '../../project/file.ts'
import { DATA_DIRECTORY } from '../shared/project-folder.ts'
import { exists } from '../../project/folder.ts'
import { configurationIn, optionsFrom, projectFileFor } from '../shared/project-options.ts'
import { PORT_OPTIONS, type StartOptions } from '../../project/options.ts'
import { startDeclaration } from './declaration.ts'
import { checkOptions } from './option-checks.ts'
import { type SecureOverrides, type SecureSetup, secureSetup } from './secure.ts'
import type { Seeding } from './seed.ts'
import { seededSettings } from './seeded-directory.ts'

export interface StartPlan {
  readonly words: readonly string[]
  /** The options of the command line alone. */
  readonly typed: StartOptions
  /** Those options, and the ones of samsa.yaml that are not broker configuration. */
  readonly options: StartOptions
  readonly propertiesFile: string | undefined
  readonly project: ProjectFile | undefined
  readonly config: BrokerConfig
  readonly secure: SecureSetup | undefined
  /** The MQTT routes as they were at this moment, including those from a file. */
  readonly routes: readonly string[]
  /** The directory of the control socket and of the log of a background broker. */
  readonly directory: string
}

type Sources = Pick<StartPlan, 'options' | 'propertiesFile' | 'project'>

/** Rejects with StartFailure. */
export async function planStart(
  context: CommandContext,
  words: readonly string[],
): Promise<StartPlan> {
  const parsed = parseArguments(startDeclaration, words)
  const { options: typed } = parsed
  if (/\.ya?ml$/.test(parsed.operands[0] ?? '')) {
    throw usageFailure(
      `${parsed.operands[0]} is not a properties file. To use a project's samsa.yaml, run ` +
        "'samsa start' in its folder, without the file's name.",
    )
  }
  const project = await projectFileFor(context, parsed)
  const options = { ...typed, ...(project && optionsFrom(project, typed)) }
  const sources = { options, propertiesFile: parsed.operands[0], project }
  const load = (overrides?: SecureOverrides) => configurationOf(context, sources, overrides)
  const port = options.port ?? project?.options.port
  if (project && options.secure) await checkSecretsDirectory(context, project)
  const secure = options.secure ? await secureSetup(context, { ...options, port }, load) : undefined
  const config = secure?.config ?? load()
  const directory = project ? join(project.folder, DATA_DIRECTORY) : config.logDirectories[0]!
  const plan = { ...sources, words, typed, config, secure, directory, routes: [] }
  if (project === undefined) await checkOptions(context, options, (_, __, check) => void check())
  else await checkProject(context, plan, project)
  if (options['mqtt-port'] === undefined) return plan
  const { routesOf } = await import('../shared/servers/mqtt-routes.ts')
  return { ...plan, routes: routesOf(context, options).map(({ text }) => text) }
}

/** `--secure` keeps its secrets next to the data directory, and writes them before other checks. */
async function checkSecretsDirectory(context: CommandContext, { folder, options }: ProjectFile) {
  const { rejectEscapingLinks } = await import('../../project/limits.ts')
  const data = options['data-dir'] ?? join(folder, DATA_DIRECTORY)
  rejectEscapingLinks(context, folder, `${data}-secure`)
}

async function checkProject(context: CommandContext, plan: StartPlan, project: ProjectFile) {
  const { checkAt } = await import('../../project/file.ts')
  const { rejectEscapingLinks } = await import('../../project/limits.ts')
  const fromFile = optionsFrom(project, plan.typed)
  await checkOptions(context, plan.options, (name, index, check) => {
    checkAt(name in fromFile ? project.fields.get(name)?.[index] : undefined, check)
  })
  if (fromFile.seed !== undefined && !exists(context, fromFile.seed))
    project.fields.get('seed')![0]!.fail(`The folder ${fromFile.seed} does not exist.`)
  for (const directory of new Set([plan.directory, project.options['data-dir'] ?? plan.directory]))
    rejectEscapingLinks(context, project.folder, directory)
  const { metadataDirectory } = plan.config
  if (fromFile.seed !== undefined && exists(context, join(metadataDirectory, MIRROR_STATE))) {
    throw usageFailure(
      `${metadataDirectory} holds a mirror, which must not get the project's seed. To start the ` +
        `mirror without ${project.path}, pass its directory with --data-dir.`,
    )
  }
}

/** Returns the port that the plan asks for under each option. 0 stands for a free port. */
export function plannedPorts({ options, config }: StartPlan): Ports {
  const given = PORT_OPTIONS.filter((name) => options[name] !== undefined)
  const port = config.listeners.find(({ isController }) => !isController)?.port
  return { ...Object.fromEntries(given.map((name) => [name, Number(options[name])])), port }
}

/** Returns the plan with other ports. */
export function withPorts(context: CommandContext, plan: StartPlan, ports: Ports): StartPlan {
  const texts = Object.entries(ports).map(([name, port]) => [name, String(port)] as const)
  if (texts.length === 0) return plan
  return withOptions(context, plan, Object.fromEntries(texts))
}

/**
 * Loads the seed, and returns the plan with the settings that the seed or an earlier one needs.
 * Rejects with StartFailure.
 */
export async function withSeed(
  context: CommandContext,
  plan: StartPlan,
  log: Logger,
  { isCheck = false } = {},
): Promise<{ readonly plan: StartPlan; readonly seeding: Seeding | undefined }> {
  const { options, config, project } = plan
  const hasTopics = options.topic.length > 0 || Boolean(context.environment['KAFKA_CREATE_TOPICS'])
  const directory = project === undefined && options.memory ? undefined : plan.directory
  const resetCommand = project && 'samsa reset'
  const environment = { context, config, log, resetCommand, directory, isCheck }
  const seeding =
    options.seed === undefined && !hasTopics
      ? undefined
      : await (await import('./seed.ts')).Seeding.load(environment, options)
  const remembered = options.memory ? [] : seededSettings(context.fs, config)
  const added = [...remembered, ...(seeding?.settings ?? [])]
  if (added.length === 0) return { plan, seeding }
  return { plan: withOptions(context, plan, { set: [...added, ...options.set] }), seeding }
}

/** Creates the broker's logger and logs the configuration warnings. */
export function logOf(
  context: CommandContext,
  config: BrokerConfig,
  warnings = config.warnings,
): Logger {
  const log = createLogger({
    level: config.get('samsa.log.level') as LogLevel,
    format: config.get('samsa.log.format') as 'text' | 'json',
    clock: context.clock,
    write: context.log,
  })
  for (const warning of warnings) log.warn(withProgramName(warning, context.program))
  return log
}

function withOptions(context: CommandContext, plan: StartPlan, changed: Partial<StartOptions>) {
  const sources = { ...plan, options: { ...plan.options, ...changed } }
  const { overrides } = plan.secure ?? {}
  const secure = overrides && { ...overrides, port: changed.port ?? overrides.port }
  return { ...sources, config: configurationOf(context, sources, secure) }
}

function configurationOf(
  context: CommandContext,
  { options, propertiesFile, project }: Sources,
  secure?: SecureOverrides,
): BrokerConfig {
  const set = [...(secure?.set ?? []), ...options.set, ...likeSettings(options.like)]
  const scopes = options['control-port'] === undefined ? [] : (['control-port'] as const)
  if (options['log-level'] !== undefined) set.push(`samsa.log.level=${options['log-level']}`)
  if (options['log-format'] !== undefined) set.push(`samsa.log.format=${options['log-format']}`)
  return loadConfiguration(context, propertiesFile, {
    ...options,
    defaultListeners: secure?.defaultListeners,
    // --secure chooses the listeners first, and their port afterwards.
    port: secure === undefined ? options.port : secure.port,
    project: project && { ...configurationIn(project), ...(secure && { port: undefined }) },
    set,
    scopes,
  })
}
