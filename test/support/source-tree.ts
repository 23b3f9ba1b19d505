// Reads the source tree for tests that inspect it: the list of files, their imports, and their text
// without comments and strings.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { workingFiles } from '../../scripts/working-files.ts'

export interface SourceFile {
  readonly path: string
  readonly text: string
  /** The text with comments and quoted strings replaced by spaces. Line numbers are preserved. */
  readonly code: string
  readonly imports: readonly string[]
  /** The imports without `import type` statements. */
  readonly valueImports: readonly string[]
}

export const root = path.resolve(import.meta.dirname, '../..')

/** Returns all files that no .gitignore excludes, relative to the root. */
export function listFiles(): string[] {
  return workingFiles(root)
}

export function readSource(name: string): SourceFile {
  const text = readFileSync(path.join(root, name), 'utf8')
  const code = blank(text)
  const imports = importsOf(name, text, true)
  return { path: name, text, code, imports, valueImports: importsOf(name, text, false) }
}

function importsOf(name: string, text: string, typesToo: boolean): string[] {
  const statements =
    /(?:^|\n)(?:import|export)\s+((?:[\w*\s,]*\{[^}]*\}|[\w*\s,]+)\s+)from\s+'([^']+)'/g
  const found = [...text.matchAll(statements)].filter(
    (match) => typesToo || !match[1]!.startsWith('type '),
  )
  const lazy = [...text.matchAll(/\bimport\('([^']+)'\)/g)].map((match) => match[1]!)
  return [...found.map((match) => match[2]!), ...lazy].map((target) => resolve(name, target))
}

function resolve(from: string, specifier: string): string {
  if (!specifier.startsWith('.')) return specifier
  return path.posix.normalize(path.posix.join(path.posix.dirname(from), specifier))
}

/** Replaces comments and quoted strings with spaces. Template literals are kept. */
function blank(text: string): string {
  return text.replaceAll(
    /\/\*[\s\S]*?\*\/|\/\/[^\n]*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"/g,
    (match) => match.replaceAll(/[^\n]/g, ' '),
  )
}
