// `samsa restart` starts the project's broker again with today's samsa.yaml and seed.
import { StartFailure } from '../../../base/start-failure.ts'
import { identityOf, rejectUnknownFiles } from '../../broker/controller/format.ts'
import { BY_ADDRESS, DIRECTORY_OPTION, selectedDirectory } from '../background/directory.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import type { StartPlan } from '../start/plan.ts'
import {
  checkPorts,
  checkSchemas,
  keepsData,
  planRelaunch,
  rejectLostVariables,
  relaunch,
} from './next-start.ts'

export const restartDeclaration = {
  name: 'restart',
  summary:
    "Start the project's broker again with the present samsa.yaml and seed. It keeps its data on " +
    'disk, its command line and the variables that configure it. A mistake in the files leaves ' +
    'it running',
  operands: [],
  options: DIRECTORY_OPTION,
  examples: ['samsa restart'],
  aliases: {
    commands: [{ typed: 'reload', advice: "Use 'samsa restart'." }],
    options: [{ typed: '--detach', means: '' }, BY_ADDRESS],
  },
} as const satisfies CommandDeclaration

export async function restart(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options } = parseArguments(restartDeclaration, words)
  const next = await planRelaunch(context, await selectedDirectory(context, options['data-dir']))
  if (next.running === undefined) {
    rejectLostVariables(context, next.plan.directory)
    context.error('No broker was running, so a new one starts.\n')
  } else {
    checkStoredData(context, next.plan)
    await checkPorts(context, next)
    await checkSchemas(context, next)
    if (next.running.inMemory)
      context.error('The broker loses its data, which is only in memory.\n')
    else if (!keepsData(context, next))
      context.error(`The broker no longer uses ${next.running.dataDirectory}, whose data stays.\n`)
  }
  return relaunch(context, next, 'restart')
}

/** Throws StartFailure if the broker would reject its data directory. */
function checkStoredData({ fs }: CommandContext, { config, options }: StartPlan): void {
  if (options.memory) return
  const directory = config.metadataDirectory
  if (fs.stat(directory)?.kind === 'file') throw new StartFailure(`${directory} is a file.`)
  const nodeId = config.sourceOf('node.id') === 'default' ? undefined : config.nodeId
  if (identityOf(fs, directory, nodeId) === undefined) rejectUnknownFiles(fs, directory)
}
