// Runs a short script that imports source modules in a separate process. Use it for behaviour that
// needs a real process, such as signals, closed pipes and locks that are released on exit.
import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin } from 'esbuild'

const ROOT = path.resolve(import.meta.dirname, '../..')

/** The option of Node that lets it import TypeScript files. It starts faster than tsx. */
export const LOAD_SOURCE = `--import=${new URL('load-source.mjs', import.meta.url).href}`

/** Lets bundled modules find the files and packages next to their source. */
export const KEEP_MODULE_URLS: Plugin = {
  name: 'keep module URLs',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
      const text = readFileSync(file, 'utf8')
      if (!text.includes('import.meta.url')) return undefined
      const url = JSON.stringify(pathToFileURL(file))
      return { contents: text.replaceAll('import.meta.url', () => url), loader: 'ts' }
    })
  },
}

/**
 * Starts `script`, which is TypeScript with imports relative to the project root. The script cannot
 * read standard input, which carries the bundle because a bundled broker is too long for an
 * argument.
 */
export async function startSource(
  script: string,
  [, ...outputs]: Exclude<StdioOptions, string>,
): Promise<ChildProcess> {
  const child = spawn(process.execPath, ['-'], { stdio: ['pipe', ...outputs] })
  child.stdin!.end(await sourceProgram(script))
  return child
}

/** Bundles `script` and its imports into one JavaScript program. */
export async function sourceProgram(script: string, plugins: Plugin[] = []): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents: script, resolveDir: ROOT, loader: 'ts' },
    bundle: true,
    platform: 'node',
    write: false,
    plugins,
    logOverride: { 'empty-import-meta': 'silent' },
  })
  return outputFiles[0]!.text
}

export function firstOutput(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => child.stdout!.once('data', (text) => resolve(String(text))))
}

/** Resolves with the exit code, or with the signal that terminated the process. */
export function ended(child: ChildProcess): Promise<number | string | null> {
  return new Promise((resolve) => child.once('exit', (code, signal) => resolve(code ?? signal)))
}
