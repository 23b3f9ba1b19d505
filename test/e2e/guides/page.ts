// Reads the example of a guide from its code blocks, and compares printed output with real output.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { readManual } from '../../support/manual.ts'

export type Step =
  | { readonly kind: 'install'; readonly script: string }
  | { readonly kind: 'file'; readonly name: string; readonly text: string }
  | { readonly kind: 'edit'; readonly name: string; readonly from: string; readonly to: string }
  | { readonly kind: 'run'; readonly command: string; readonly output: string }

/**
 * Returns a step for each code block above "Next steps". `sh` installs, `console` is a command with
 * its output, `diff` edits a file, and any other block is a file that its first line names.
 */
export function stepsOf(page: string): Step[] {
  const [example] = page.split('\n## Next steps\n')
  return [...example.matchAll(/^```(\w*)\n(.*?)^```/gms)].map(([, language, text]): Step => {
    const [first, ...rest] = text.trimEnd().split('\n')
    if (language === 'sh') return { kind: 'install', script: text }
    if (language === 'console') {
      return { kind: 'run', command: first.replace(/^\$ /, ''), output: rest.join('\n') }
    }
    const name = /^ ?(?:\/\/|#|<!--) (\S+\.\w+)(?: -->)?$/.exec(first)?.[1]
    assert.ok(name, `This block does not name its file: ${first}`)
    if (language !== 'diff') return { kind: 'file', name, text }
    const without = (sign: string) =>
      rest.flatMap((line) => (line.startsWith(sign) ? [] : `${line.slice(1)}\n`)).join('')
    return { kind: 'edit', name, from: without('+'), to: without('-') }
  })
}

/** Returns the text below a heading of a page, up to the next heading. */
export function section(page: string, heading: string): string {
  const sections = readManual(page).split(/^##+ /m)
  return sections.find((one) => one.startsWith(`${heading}\n`))!
}

export function firstBlock(text: string): string {
  return /^```\w+\n(.*?)^```/ms.exec(text)![1]
}

/** Writes or edits a file in the project. */
export function applyToFiles(project: string, step: Step): void {
  assert.ok(step.kind === 'file' || step.kind === 'edit')
  const file = path.join(project, step.name)
  mkdirSync(path.dirname(file), { recursive: true })
  if (step.kind === 'file') return writeFileSync(file, step.text)
  const parts = readFileSync(file, 'utf8').split(step.from)
  assert.equal(parts.length, 2, `${step.name} must contain this once:\n${step.from}`)
  writeFileSync(file, parts.join(step.to))
}

/** Returns the first printed line that `actual` lacks or has out of order. `...` is an omission. */
export function missingLine(printed: string, actual: string): string | undefined {
  const lines = actual.split('\n').map(comparable)
  let next = 0
  for (const line of printed.split('\n')) {
    if (['', '...'].includes(line.trim())) continue
    next = lines.indexOf(comparable(line), next) + 1
    if (next === 0) return line
  }
  return undefined
}

/** Removes the padding, times of day, durations and repeat counts, which differ between runs. */
function comparable(line: string): string {
  return line
    .replaceAll(/\d\d:\d\d:\d\d(\.\d+)?|\d+\.\d+ ?s\b|\d+ s(?= ago)/g, 'TIME')
    .replace(/\(\d+ times\)/, '')
    .replaceAll(/\s+/g, ' ')
    .trim()
}
