// Checks that the given options belong to the chosen action of a command.
import { usageFailure } from '../../../base/start-failure.ts'
import type { CommandDeclaration } from './arguments.ts'
import type { CommandContext } from './context.ts'

interface Invocation {
  readonly action: string
  readonly options: Readonly<Record<string, unknown>>
  /** Such an action must not ignore an option that the user may expect to limit it. */
  readonly destroysData?: boolean
}

/**
 * Warns about each option of another action. Throws StartFailure instead if the action destroys
 * data or the option is strict.
 */
export function checkActionOptions(
  context: CommandContext,
  declaration: CommandDeclaration,
  { action, options, destroysData }: Invocation,
): void {
  const command = `'samsa ${declaration.name} ${action}'`
  const warnings = Object.entries(declaration.options).flatMap(([name, { actions, isStrict }]) => {
    const isGiven = [options[name]].flat().some((value) => value !== undefined && value !== false)
    if (!isGiven || actions === undefined || actions.includes(action)) return []
    const option = optionOfActions(name, actions)
    if (destroysData || isStrict) throw usageFailure(`${command} does not take ${option}.`)
    return `samsa: ${command} ignores ${option}.\n`
  })
  for (const warning of warnings) context.error(warning)
}

export function optionOfActions(name: string, actions: readonly string[]): string {
  return `--${name}, which applies only to ${actions.join(' and ')}`
}
