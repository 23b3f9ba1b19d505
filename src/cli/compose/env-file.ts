// Reads the variables of .env files as Compose does.
import type { Environment } from '../../config/environment.ts'

const ENTRY =
  /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|(.*))/gm
/** Matches `$$`, `\$`, `$NAME`, and `${NAME}` with an optional operator and one nested level. */
const REFERENCE = /[$\\]\$|\$(\w+)|\$\{(\w+)(?:(:?)([-+?])((?:\$\{[^}]*\}|[^}])*))?\}/g

/** A later entry replaces an earlier one, and the shell's variables take precedence over all. */
export function variablesIn(texts: readonly string[], shell: Environment): Environment {
  const variables = new Map<string, string>()
  const valueOf = (name: string) => shell[name] ?? variables.get(name)
  for (const [, name, literal, quoted, plain = ''] of texts.flatMap((text) => [
    ...text.matchAll(ENTRY),
  ])) {
    const text = quoted?.replaceAll(/\\(["\\])/g, '$1') ?? plain.replace(/ #.*/, '').trim()
    variables.set(name!, literal ?? interpolate(text, valueOf))
  }
  return { ...Object.fromEntries(variables), ...shell }
}

function interpolate(text: string, valueOf: (name: string) => string | undefined): string {
  return text.replaceAll(REFERENCE, (...match: (string | undefined)[]) => {
    const [, bare, braced, colon, operator, operand = ''] = match
    const name = bare ?? braced
    if (name === undefined) return '$'
    const value = valueOf(name)
    const isSet = colon ? Boolean(value) : value !== undefined
    if (operator === '+') return isSet ? interpolate(operand, valueOf) : ''
    return operator === '-' && !isSet ? interpolate(operand, valueOf) : (value ?? '')
  })
}
