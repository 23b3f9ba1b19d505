// Checks the options of commands that have several actions.
import { usageFailure } from '../../config/start-failure.ts'

/**
 * Throws StartFailure if one of the named options was given. A destructive action must not ignore
 * an option, because the user may expect it to limit the action, as --dry-run would.
 */
export function rejectOptions<Options extends object>(
  command: string,
  options: Options,
  names: readonly (keyof Options & string)[],
): void {
  const given = names.find((name) =>
    [options[name]].flat().some((value) => value !== undefined && value !== false),
  )
  if (given !== undefined) throw usageFailure(`'samsa ${command}' does not take --${given}.`)
}
