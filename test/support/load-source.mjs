// For `node --import`: lets Node load TypeScript files as ES modules of its own. Through Vite, which parses and
// rewrites each module, the first test of a broker costs five seconds more of CPU; tsx names every closure at run time.
import { readFileSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'esbuild'

// Before Node 26, which deprecates that, hooks run in a thread of their own, from a second copy of this file.
if (Number.parseInt(process.versions.node) >= 26) module.registerHooks({ load })
else if (!import.meta.url.endsWith('?hooks')) module.register(`${import.meta.url}?hooks`)

export function load(url, context, next) {
  if (!url.endsWith('.ts')) return next(url, context)
  const sourcefile = fileURLToPath(url)
  const { code } = transformSync(readFileSync(sourcefile, 'utf8'), {
    loader: 'ts',
    format: 'esm',
    target: 'node20.19',
    sourcefile,
    sourcemap: 'inline',
    sourcesContent: false,
  })
  return { format: 'module', source: code, shortCircuit: true }
}
