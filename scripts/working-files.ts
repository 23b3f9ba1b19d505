// Lists the files of a working tree without Git, so that it also works in a ZIP download.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

interface IgnoreRule {
  /** Matches a path from the root. The path of a folder ends with a slash. */
  readonly pattern: RegExp
  readonly isNegated: boolean
}

const WILDCARDS: Record<string, string> = { '**/': '(.*/)?', '**': '.+', '*': '[^/]*', '?': '[^/]' }

/**
 * Returns the files that no .gitignore excludes, sorted, relative to `root` and with forward
 * slashes. Nested repositories and symbolic links are left out.
 */
export function workingFiles(root = '.'): string[] {
  return filesIn(root, '', []).toSorted()
}

function filesIn(root: string, folder: string, inherited: readonly IgnoreRule[]): string[] {
  const entries = readdirSync(path.join(root, folder), { withFileTypes: true })
  if (folder !== '' && entries.some(({ name }) => name === '.git')) return []
  const rules = [...inherited, ...rulesIn(root, folder)]
  return entries.flatMap((entry) => {
    const name = `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`
    const isIgnored = rules.findLast(({ pattern }) => pattern.test(name))?.isNegated === false
    if (isIgnored || entry.name === '.git') return []
    if (entry.isDirectory()) return filesIn(root, name, rules)
    return entry.isFile() ? [name] : []
  })
}

/** Reads the folder's .gitignore. Character classes and backslash escapes are not supported. */
function rulesIn(root: string, folder: string): IgnoreRule[] {
  const file = path.join(root, folder, '.gitignore')
  const lines = existsSync(file) ? readFileSync(file, 'utf8').match(/^[^#\s].*/gm) : null
  return (lines ?? []).map((line) => {
    const glob = line.replace(/^!/, '').trimEnd()
    // A pattern without a slash before its end matches at any depth.
    const anchored = /\/./.test(glob) ? glob.replace(/^\//, '') : `**/${glob}`
    const source = `${folder}${anchored}`.replaceAll(
      /\*\*\/?|[^\w/]/g,
      (token) => WILDCARDS[token] ?? `\\${token}`,
    )
    return { pattern: new RegExp(`^${source}/?$`), isNegated: line.startsWith('!') }
  })
}
