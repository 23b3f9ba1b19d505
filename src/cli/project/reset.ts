// `samsa reset` deletes the data of the project's broker, which then loads its seed again.
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { confirm } from '../shared/confirm.ts'
import type { CommandContext } from '../shared/context.ts'
import { RUN_SERVERS } from '../shared/default-cluster.ts'
import { withProgramName } from '../shared/hints.ts'
import { projectDirectory } from '../shared/project-folder.ts'
import { declaredFolder } from '../../project/folder.ts'
import { erasableDirectory, eraseData } from '../start/erase.ts'
import { applicationsNotice } from './applications.ts'
import { checkPorts, planRelaunch, relaunch } from './next-start.ts'

export const resetDeclaration = {
  name: 'reset',
  summary:
    "Delete all topics, records, groups and schemas of the project's broker, and load its seed " +
    'again. A stopped broker loads the seed at its next start. This requires samsa.yaml',
  operands: [],
  options: { yes: { type: 'boolean', short: 'y', doc: 'Do not ask before deleting' } },
  examples: ['samsa reset', 'samsa reset --yes'],
  aliases: {
    commands: [
      { typed: 'db reset', means: '' },
      {
        typed: 'reset offset|offsets|group|groups|topic|topics',
        advice: "Use 'samsa groups reset' or 'samsa topics empty NAME'.",
      },
    ],
    options: [
      { typed: '-f|--force', advice: 'To skip the question, pass --yes.' },
      {
        typed: '-b|--bootstrap-server|-d|--data-dir',
        advice:
          "This command resets only the project's broker. For another, pass --reload to 'samsa seed'.",
      },
      {
        typed: '-g|--group|-t|--topic',
        advice: "For one group or topic, use 'samsa groups reset' or 'samsa topics empty NAME'.",
      },
    ],
  },
} as const satisfies CommandDeclaration

export async function reset(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options } = parseArguments(resetDeclaration, words)
  if (context.environment[RUN_SERVERS]) {
    throw new StartFailure(
      "This command was started by 'samsa run', but would reset the project's own broker. To " +
        'reset the broker of the run, send POST /reset to SAMSA_CONTROL_URL.',
    )
  }
  if (declaredFolder(context) === undefined) {
    throw usageFailure(
      "Found no samsa.yaml, which says whose broker this is. Run 'samsa init' in the project's folder.",
    )
  }
  const next = await planRelaunch(context, projectDirectory(context))
  const { plan, running } = next
  const directory = erasableDirectory(context, plan)
  const place = directory === undefined ? 'memory' : context.machine.absolute(directory)
  if (running !== undefined && directory !== undefined && running.dataDirectory !== place) {
    throw new StartFailure(
      `The running broker uses ${running.dataDirectory}, but samsa.yaml declares ${place}. ` +
        "Nothing was changed. To reset the declared directory, run 'samsa stop' first.",
    )
  }
  if (running !== undefined) await checkPorts(context, next)
  context.error(applicationsNotice(running?.clientIds ?? []))
  if (!options.yes) {
    const where = directory === undefined ? ' memory.' : `:\n  ${place}`
    context.error(`This deletes all topics, records, groups and schemas in${where}\n`)
    await confirm(context, 'samsa reset')
  }
  if (running !== undefined) return relaunch(context, next, 'reset')
  await eraseData(context, plan)
  const effect = plan.options.seed === undefined ? 'start it' : 'start it and load the seed'
  const report = `The broker is stopped and has no data. To ${effect}, run:\n  samsa start --detach\n`
  context.out(withProgramName(report, context.program))
  return 0
}
