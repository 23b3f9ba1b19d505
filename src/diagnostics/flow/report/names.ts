// Names, lists and sorts the clients and topics of the reports.
import { compareTexts } from '../../../../base/arrays.ts'
import { joinShortened } from '../../../../base/number-text.ts'

const MAX_LISTED_NAMES = 3

interface Named {
  readonly name: string
}

export function clientName(clientId: string): string {
  return clientId === '' ? '(no client ID)' : clientId
}

export function joinNames(names: readonly string[]): string {
  return joinShortened(names, MAX_LISTED_NAMES)
}

export function namesOf(clients: readonly Named[]): string {
  return joinNames(clients.map(({ name }) => name))
}

export function byNames(a: Named, b: Named): number {
  return compareTexts(a.name, b.name)
}
