// Combines samsa.yaml with the command line of `samsa start` or `samsa config`, which wins.
import { join } from '../../../storage/fs/path.ts'
import { LAYOUT_VARIABLE, SERVER_LOG_VARIABLE } from '../../config/kafka-layout.ts'
import type { ConfigInput } from '../../config/load.ts'
import { DEVELOPMENT_VALUES } from '../../config/profile.ts'
import type { ConfigurationOptions } from './configuration.ts'
import type { CommandContext } from './context.ts'
import type { ProjectFile } from '../../project/file.ts'
import { DATA_DIRECTORY } from './project-folder.ts'
import { resolveProject } from '../../project/resolve.ts'
import type { StartOptions } from '../../project/options.ts'

const CONSOLE_CHOICES = ['console-port', 'no-console']

/**
 * Returns samsa.yaml, unless the command line names another broker by its data directory or its
 * properties file. Rejects with StartFailure.
 */
export function projectFileFor(
  context: CommandContext,
  { options, operands }: { options: ConfigurationOptions; operands: readonly string[] },
): Promise<ProjectFile | undefined> {
  const { environment } = context
  const namesDirectory =
    options['data-dir'] !== undefined ||
    [...options.set, ...(options.override ?? [])].some((text) => /^\s*log\.dirs?\s*=/.test(text))
  const isApacheScript = Boolean(environment[SERVER_LOG_VARIABLE] || environment[LAYOUT_VARIABLE])
  return resolveProject(context, !namesDirectory && operands.length === 0 && !isApacheScript)
}

/**
 * Returns the part of the file that is broker configuration, over which the environment wins too.
 */
export function configurationIn({ path, folder, options, settings }: ProjectFile) {
  const directory = options['data-dir'] ?? join(folder, DATA_DIRECTORY)
  const valueOf = (key: string) => settings.find(({ name }) => name === key)?.value
  // Without the development profile, the default listener would accept other machines.
  const needsListener = valueOf('samsa.profile') !== undefined && !valueOf('listeners')
  const implied = [
    { name: 'log.dir', value: directory, origin: path },
    ...(needsListener
      ? [{ name: 'listeners', value: DEVELOPMENT_VALUES.listeners!, origin: path }]
      : []),
  ]
  const port = options.port === undefined ? undefined : Number(options.port)
  return { settings: [...implied, ...settings], port } satisfies ConfigInput['project']
}

/** Returns the options of the file that apply, apart from those in `configurationIn`. */
export function optionsFrom({ options }: ProjectFile, typed: StartOptions): Partial<StartOptions> {
  const isTyped = (name: string): boolean =>
    [typed[name as keyof StartOptions]]
      .flat()
      .some((value) => value !== undefined && value !== false)
  const choosesConsole = CONSOLE_CHOICES.some(isTyped)
  const applies = (name: string): boolean =>
    !['port', 'data-dir'].includes(name) &&
    !isTyped(name) &&
    !(choosesConsole && CONSOLE_CHOICES.includes(name))
  return Object.fromEntries(Object.entries(options).filter(([name]) => applies(name)))
}
