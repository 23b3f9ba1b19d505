// Encodes a run for a shareable link: the lesson, each action with its event number, and the
// displayed time. The same version of Samsa replays the link identically.
import { type Done, readAct } from './acts.ts'

export interface Place {
  /** The version of Samsa that created the link. */
  readonly version: string
  /** The name of the lesson, or an empty string for the sandbox. */
  readonly lesson: string
  readonly step: number
  readonly acts: readonly Done[]
  readonly time: number
}

const MOST_ACTS = 1000

export function writePlace({ version, lesson, step, acts, time }: Place): string {
  const rows = acts.map(({ event, at, act }) => [event, at, act])
  const text = JSON.stringify([version, lesson, step, Math.round(time), rows])
  return btoa(
    Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''),
  )
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replace(/=+$/, '')
}

/** Decodes a shared run. Returns undefined if the text is invalid, for example truncated. */
export function readPlace(text: string): Place | undefined {
  try {
    const bytes = atob(text.replaceAll('-', '+').replaceAll('_', '/'))
    const whole = new TextDecoder().decode(Uint8Array.from(bytes, (char) => char.charCodeAt(0)))
    const [version, lesson, step, time, rows] = JSON.parse(whole) as unknown[]
    if (typeof version !== 'string' || typeof lesson !== 'string') return undefined
    if (!isCount(step) || !isCount(time) || !Array.isArray(rows)) return undefined
    const acts = rows.slice(0, MOST_ACTS).map((row) => readDone(row))
    if (acts.includes(undefined)) return undefined
    return { version, lesson, step, time, acts: acts as Done[] }
  } catch {
    return undefined
  }
}

function readDone(row: unknown): Done | undefined {
  const [event, at, given] = Array.isArray(row) ? (row as unknown[]) : []
  const act = readAct(given)
  const isTime = typeof at === 'number' && Number.isFinite(at) && at >= 0
  return act !== undefined && isCount(event) && isTime ? { event, at, act } : undefined
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}
