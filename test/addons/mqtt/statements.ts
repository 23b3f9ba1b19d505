// Shared helpers for the conformance tests of MQTT 3.1.1 and MQTT 5.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import type { start } from './own-port.ts'

export type On = Awaited<ReturnType<typeof start>>
export type Show = (on: On) => Promise<unknown>

export function text(value: string | Buffer): number[] {
  const bytes = Buffer.from(value)
  return [bytes.length >> 8, bytes.length & 255, ...bytes]
}

export const packet = (head: number, ...body: number[]): Buffer =>
  Buffer.of(head, body.length, ...body)

/** Returns the sorted numbers of all normative statements, given their count in each section. */
export function statementsOf(sections: Record<string, number>): string[] {
  return Object.entries(sections)
    .flatMap(([section, count]) => Array.from({ length: count }, (_, i) => `${section}-${i + 1}`))
    .toSorted()
}

/** Returns the sorted numbers of the statements that docs/add-ons/mqtt.md lists as deviations. */
export function documented(version: '3.1.1' | '5'): string[] {
  const page = readFileSync(
    path.resolve(import.meta.dirname, '../../../docs/add-ons/mqtt.md'),
    'utf8',
  )
  const section = page
    .split(/^#+ /m)
    .find((one) => one.startsWith(`Where it differs from MQTT ${version}`))
  const found = [...section!.matchAll(/\[MQTT-(\d+\.\d+\.\d+-\d+)\]/g)].map((match) => match[1]!)
  return [...new Set(found)].toSorted()
}
