// The options with which `start`, `config`, `ready` and `mirror` specify the broker configuration.
import type { Environment } from '../../config/environment.ts'
import { imageFiles, withImageSecurity } from '../../config/image-security.ts'
import { type BrokerConfig, type ConfigInput, loadConfig } from '../../config/load.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { type CommandContext, readText } from './context.ts'
import { rejectUnexpandedHome } from './home-folder.ts'

export const CONFIGURATION_OPTIONS = {
  port: {
    type: 'string',
    short: 'p',
    value: 'N',
    doc: 'Listen for clients on port N, or on a free port if N is 0 (default: 9092)',
  },
  'data-dir': {
    type: 'string',
    short: 'd',
    value: 'DIR',
    doc: 'Store topics and metadata in DIR (default: ./samsa-data)',
  },
  set: {
    type: 'string',
    short: 's',
    multiple: true,
    value: 'KEY=VALUE',
    doc: 'Set a configuration key, overriding the file and the environment (repeatable)',
  },
  override: {
    type: 'string',
    multiple: true,
    value: 'KEY=VALUE',
    doc: 'Like --set, but an unknown key causes a warning instead of an error (repeatable)',
  },
  'strict-config': { type: 'boolean', doc: 'Fail if the properties file contains an unknown key' },
} as const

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

/** Parses a port number. Throws StartFailure. */
export function portNumber(option: string, text: string): number {
  const port = Number(text)
  if (!/^\d{1,5}$/.test(text) || port > 65_535) {
    throw usageFailure(
      `Invalid value '${text}' for ${option}: expected an integer from 0 to 65535.`,
    )
  }
  return port
}
