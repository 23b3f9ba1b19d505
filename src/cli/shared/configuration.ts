// The options with which `start`, `config`, `ready` and `mirror` specify the broker configuration.
import type { Environment } from '../../config/environment.ts'
import { imageFiles, withImageSecurity } from '../../config/image-security.ts'
import { type BrokerConfig, type ConfigInput, loadConfig } from '../../config/load.ts'
import { portNumber } from '../../config/port-number.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { type CommandContext } from './context.ts'
import { readText } from '../../config/text-file.ts'
import { rejectUnexpandedHome } from './home-folder.ts'

export interface ConfigurationOptions {
  readonly port: string | undefined
  readonly 'data-dir': string | undefined
  readonly set: readonly string[]
  readonly override?: readonly string[]
  readonly 'strict-config': boolean
  readonly skipsClientVariables?: boolean
  readonly scopes?: ConfigInput['scopes']
  readonly defaultListeners?: string | undefined
  readonly project?: ConfigInput['project']
}

/** Loads the broker configuration. Throws StartFailure with exit code 2 if it is invalid. */
export function loadConfiguration(
  context: CommandContext,
  file: string | undefined,
  options: ConfigurationOptions,
): BrokerConfig {
  const set = [...options.set]
  const directory = options['data-dir']
  if (directory !== undefined) {
    if (directory === '' || directory.includes(',')) {
      throw usageFailure(
        `Invalid value '${directory}' for --data-dir: expected a single directory whose path ` +
          'contains no comma.',
      )
    }
    set.push(`log.dirs=${directory}`)
  }
  const config = loadConfig({
    environment: environmentOf(context),
    overrides: options.override ?? [],
    set,
    scopes: options.scopes,
    project: options.project,
    defaultListeners: options.defaultListeners,
    skipsClientVariables: options.skipsClientVariables,
    strict: options['strict-config'],
    ...(file === undefined ? {} : { file: { name: file, text: readText(context, file) } }),
    ...(options.port === undefined ? {} : { port: portNumber('--port', options.port) }),
  })
  for (const path of config.logDirectories) rejectUnexpandedHome(context, 'log.dirs', path)
  return config
}

/**
 * Returns the environment. In a container, it also translates the security variables of other Kafka
 * images. Throws StartFailure.
 */
function environmentOf({ environment, fs }: CommandContext): Environment {
  if (environment['SAMSA_CONTAINER'] !== 'true') return environment
  return withImageSecurity(environment, imageFiles(fs))
}
