// Prints the differences of a stateful comparison, how much it compared, and what its masks hid.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { show } from '../pick.ts'
import { print } from '../report.ts'
import { producedBatch } from './batches.ts'
import { type Mask, masks } from './masks.ts'
import type { Playback } from './playback.ts'
import type { Exchange } from './session.ts'

const MAX_PRINTED_STEPS = 20

export class Totals {
  steps = 0
  sequences = 0
  readonly #families = new Map<string, readonly number[]>()
  readonly #uses = new Map<Mask, number>()

  add({ sequence: { family }, playedSteps, comparedResponses, masked }: Playback): void {
    this.steps += playedSteps
    this.sequences++
    const before = this.#families.get(family.name) ?? []
    const sums = [1, playedSteps, comparedResponses].map((count, i) => count + (before[i] ?? 0))
    this.#families.set(family.name, sums)
    for (const mask of masked) this.#uses.set(mask, (this.#uses.get(mask) ?? 0) + 1)
  }

  print(): void {
    print(`\n${row('Family', ['Sequences', 'Steps', 'Responses'])}`)
    for (const [name, counts] of this.#families) print(row(name, counts))
    print(`\n${row('Mask', ['Uses', 'Sequence'])}`)
    for (const mask of masks) {
      print(row(mask.name, [this.#uses.get(mask) ?? 0, mask.endsSequence ? 'ends' : 'continues']))
    }
  }
}

/** Writes the requests and responses that led to a difference to a file, and returns its path. */
export function writeTranscript({ sequence: { family, seed }, divergence }: Playback): string {
  const { transcript, tested, detail } = divergence!
  const file = path.join('logs', 'oracle', `${family.name}-${seed}.txt`)
  const lines = [detail, repeatLine(family.name, seed), 'Apache Kafka:'].concat(
    transcript.map(showExchange),
  )
  if (tested !== undefined) lines.push(`The broker under test:\n${showExchange(tested)}`)
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, `${lines.join('\n')}\n`)
  return file
}

export function printDivergence(playback: Playback): void {
  const { sequence, playedSteps, divergence } = playback
  const { signature, detail } = divergence!
  const { family, seed, steps } = sequence
  const kinds = steps.slice(0, playedSteps).map(({ kind }) => kind)
  const omitted = kinds.length > MAX_PRINTED_STEPS ? '... ' : ''
  print(`\nDIFFERENT: ${signature}\n  ${detail}`)
  print(`  ${kinds.length} steps: ${omitted}${kinds.slice(-MAX_PRINTED_STEPS).join(' ')}`)
  print(`  Transcript: ${writeTranscript(playback)}`)
  print(`  ${repeatLine(family.name, seed)}`)
}

function repeatLine(family: string, seed: number): string {
  return `Repeat: --only ${family} --seed ${seed} --steps 1`
}

function showExchange({ api, version, request, result }: Exchange): string {
  const shown = api === 'Produce' ? producedBatch(request) : request
  return `${api} v${version} ${show(shown, Infinity)}\n    ${show(result, Infinity)}`
}

function row(name: string, cells: readonly (string | number)[]): string {
  return name.padEnd(32) + cells.map((cell) => String(cell).padStart(11)).join('')
}
