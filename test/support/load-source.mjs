// For `node --import`: lets Node load TypeScript files as ES modules of its own. Through Vite, which parses and
// rewrites each module, the first test of a broker costs five seconds more of CPU; tsx names every closure at run time.
import { readFile } from 'node:fs/promises'
import { register } from 'node:module'
import { fileURLToPath } from 'node:url'

// Node runs the hooks in a thread of their own, from a second copy of this file.
const areHooks = import.meta.url.endsWith('?hooks')
if (!areHooks) register(`${import.meta.url}?hooks`)

export async function load(url, context, next) {
  if (!url.endsWith('.ts')) return next(url, context)
  const { transform } = await import('esbuild')
  const sourcefile = fileURLToPath(url)
  const { code } = await transform(await readFile(sourcefile, 'utf8'), {
    loader: 'ts',
    format: 'esm',
    target: 'node20.19',
    sourcefile,
    sourcemap: 'inline',
    sourcesContent: false,
  })
  return { format: 'module', source: code, shortCircuit: true }
}
