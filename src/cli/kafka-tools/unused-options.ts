// Warns about the parts of a tool's command line that its declaration shows to have no effect.
import { optionOfActions } from '../shared/action-options.ts'
import { actionsWith, type ToolDeclaration, type ToolOptions } from './options.ts'

export function warnOfUnusedOptions(tool: ToolDeclaration, options: ToolOptions): void {
  for (const name of Object.keys(tool.withoutEffect ?? {})) options.ignore(name, 'in Samsa')
  const { words, operands } = options.typed
  const action = Object.keys(tool.actions ?? {}).find((name) =>
    name in tool.options ? options.isGiven(name) : name === operands[0],
  )
  const shown = (name: string): string => (name in tool.options ? `--${name}` : name)
  for (const [name, [kind]] of Object.entries(tool.options)) {
    if (!options.isGiven(name)) continue
    if (kind === 'flag' && words.some((word) => word.startsWith(`--${name}=`))) {
      options.warn(`Ignoring the value of --${name}, which takes none.`)
    }
    const actions = actionsWith(tool, name)
    if (action === undefined || actions === undefined || actions.includes(action)) continue
    options.warn(`${shown(action)} ignores ${optionOfActions(name, actions.map(shown))}.`)
    options.all(name)
  }
  const files = options.all('command-config')
  if (new Set(files).size > 1) {
    options.warn(`Of several properties files, only ${files.at(-1)} configures the connection.`)
  }
}
