// Principals as Apache's tools take them: `User:alice`.
import { type ToolOptions, ToolRefusal } from './options.ts'

export interface NamedPrincipal {
  readonly principalType: string
  readonly principalName: string
}

/** Names may hold colons. Throws ToolRefusal. */
export function principalsOf(options: ToolOptions, name: string): NamedPrincipal[] {
  return options.all(name).map((value) => {
    const text = value.trim()
    const colon = text.indexOf(':')
    if (colon >= 0) {
      return { principalType: text.slice(0, colon), principalName: text.slice(colon + 1) }
    }
    throw new ToolRefusal(`expected a string in format principalType:principalName but got ${text}`)
  })
}

export function principalText({ principalType, principalName }: NamedPrincipal): string {
  return `${principalType}:${principalName}`
}
