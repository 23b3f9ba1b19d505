// Starts a plan in the background, and compares it with the plan of a running broker.
import { createHash } from 'node:crypto'
import { environmentEntries } from '../../config/environment.ts'
import { detach } from '../background/detach.ts'
import { nextEnvironment } from '../background/launch-variables.ts'
import type { Launch } from '../shared/background-control.ts'
import type { CommandContext } from '../shared/context.ts'
import type { StartOption } from '../../project/option-declaration.ts'
import { isPathKey } from '../../project/limits.ts'
import { START_OPTIONS, type StartOptionName } from '../../project/options.ts'
import { version } from '../shared/version.ts'
import { planStart, type StartPlan } from './plan.ts'

/** The configuration has the effect of these options, or they do not change the broker. */
const UNCOMPARED = [
  'detach',
  'port',
  'data-dir',
  'set',
  'override',
  'strict-config',
  'routes',
  'like',
  'log-level',
  'log-format',
]

/** Rejects with StartFailure. */
export function startDetached(
  context: CommandContext,
  plan: StartPlan,
  environment = context.environment,
): Promise<number> {
  const { words, directory, options, config, project } = plan
  return detach(context, {
    words,
    directory,
    environment,
    inMemory: options.memory,
    isDeclared: project !== undefined,
    isJson: config.get('samsa.log.format') === 'json',
    folder: backgroundFolder(plan),
    settingsAfter: async (launch) => {
      const next = { ...context, environment: nextEnvironment(launch.variables, environment) }
      return settingsOf(next, await planStart(next, words), launch)
    },
  })
}

/**
 * Returns a hash of everything that makes this broker differ from another, by name. It does not
 * depend on the working directory. The values are hashed, because some are passwords. A path
 * in a variable that the `running` broker has too is relative to that broker's folder.
 */
export function settingsOf(
  { machine, environment }: CommandContext,
  { options, config, routes }: StartPlan,
  running?: Launch,
) {
  const sharedKeys = environmentEntries(environment)
    .filter(({ variable }) => running?.variables[variable] === environment[variable])
    .map(({ name }) => name)
    .filter((name) => config.sourceOf(name) === 'environment')
  const absolute = (path: string, key = ''): string =>
    machine.absolute(path, sharedKeys.includes(key) ? running?.workingDirectory : '.')
  const values = new Map<string, unknown>([
    ['the version of Samsa', version()],
    ['KAFKA_CREATE_TOPICS', environment['KAFKA_CREATE_TOPICS'] ?? ''],
  ])
  for (const [name, value] of Object.entries(options))
    if (!UNCOMPARED.includes(name)) values.set(name, value)
  values.set('seed', options.seed && absolute(options.seed))
  values.set('route', routes)
  for (const [name, text] of config.explicit)
    values.set(name, isPathKey(name) ? text.split(',').map((path) => absolute(path, name)) : text)
  const hash = (value: unknown) =>
    createHash('sha256')
      .update(JSON.stringify([value]))
      .digest('base64')
  return Object.fromEntries(Array.from(values, ([name, value]) => [name, hash(value)]))
}

/**
 * Returns the working directory for a background broker, or undefined for the present one. The
 * project's folder is safer than a subfolder, which a checkout may remove, but would change the
 * meaning of a relative path from the command line or the environment.
 */
function backgroundFolder({ project, typed, config }: StartPlan): string | undefined {
  const declarations = Object.entries<StartOption>(START_OPTIONS)
  const hasPathOption = declarations.some(
    ([name, { holds }]) => holds === 'path' && typed[name as StartOptionName] !== undefined,
  )
  const hasPathKey = [...config.explicit.keys()].some(
    (name) => isPathKey(name) && config.sourceOf(name) !== 'file',
  )
  return hasPathOption || hasPathKey ? undefined : project?.folder
}
