// Parses and formats principals in the form that Apache Kafka's tools use, such as `User:alice`.
import type { NamedPrincipal } from '../../client/admin/delegation-tokens.ts'
import { type ToolOptions, ToolError } from './options.ts'

/**
 * Parses the principals that an option names. The name part may contain colons. Throws if a value
 * has no colon.
 */
export function principalsOf(options: ToolOptions, name: string): NamedPrincipal[] {
  return options.all(name).map((value) => {
    const text = value.trim()
    const colon = text.indexOf(':')
    if (colon >= 0) {
      return { principalType: text.slice(0, colon), principalName: text.slice(colon + 1) }
    }
    throw new ToolError(`expected a string in format principalType:principalName but got ${text}`)
  })
}

export function principalText({ principalType, principalName }: NamedPrincipal): string {
  return `${principalType}:${principalName}`
}
