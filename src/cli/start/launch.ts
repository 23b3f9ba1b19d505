// Starts a plan in the background, and compares it with the plan of a running broker.
import { createHash } from 'node:crypto'
import { detach } from '../background/detach.ts'
import type { CommandContext } from '../shared/context.ts'
import type { OptionDeclaration } from '../../project/option-declaration.ts'
import { isPathKey } from '../../project/limits.ts'
import { START_OPTIONS, type StartOptionName } from '../../project/options.ts'
import { version } from '../shared/version.ts'
import type { StartPlan } from './plan.ts'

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
export function startDetached(context: CommandContext, plan: StartPlan): Promise<number> {
  const { words, directory, options, config, project } = plan
  return detach(context, {
    words,
    directory,
    inMemory: options.memory,
    isDeclared: project !== undefined,
    isJson: config.get('samsa.log.format') === 'json',
    folder: backgroundFolder(plan),
    settings: () => Promise.resolve(settingsOf(context, plan)),
  })
}

/**
 * Returns a hash of everything that makes this broker differ from another, by name. It does not
 * depend on the working directory. The values are hashed, because some are passwords.
 */
export function settingsOf(context: CommandContext, { options, config, routes }: StartPlan) {
  const absolute = (path: string): string => context.machine?.absolute(path) ?? path
  const values = new Map<string, unknown>([
    ['the version of Samsa', version()],
    ['KAFKA_CREATE_TOPICS', context.environment['KAFKA_CREATE_TOPICS'] ?? ''],
  ])
  for (const [name, value] of Object.entries(options))
    if (!UNCOMPARED.includes(name)) values.set(name, value)
  values.set('seed', options.seed && absolute(options.seed))
  values.set('route', routes)
  for (const [name, text] of config.explicit)
    values.set(name, isPathKey(name) ? text.split(',').map(absolute) : text)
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
  const declarations = Object.entries<OptionDeclaration>(START_OPTIONS)
  const hasPathOption = declarations.some(
    ([name, { value }]) =>
      (value === 'DIR' || value === 'FILE') && typed[name as StartOptionName] !== undefined,
  )
  const hasPathKey = [...config.explicit.keys()].some(
    (name) => isPathKey(name) && config.sourceOf(name) !== 'file',
  )
  return hasPathOption || hasPathKey ? undefined : project?.folder
}
