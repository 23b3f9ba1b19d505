// Checks that the given options belong to the chosen action of a command.
import { usageFailure } from '../../../base/start-failure.ts'
import type { CommandDeclaration } from './arguments.ts'

/** Throws StartFailure for an option of another action. */
export function checkActionOptions(
  declaration: CommandDeclaration,
  action: string,
  options: Readonly<Record<string, unknown>>,
): void {
  for (const [name, { actions }] of Object.entries(declaration.options)) {
    const isGiven = [options[name]].flat().some((value) => value !== undefined && value !== false)
    if (!isGiven || actions === undefined || actions.includes(action)) continue
    const option = optionOfActions(name, actions)
    throw usageFailure(`'samsa ${declaration.name} ${action}' does not take ${option}.`)
  }
}

export function optionOfActions(name: string, actions: readonly string[]): string {
  return `--${name}, which applies only to ${actions.join(' and ')}`
}
