// Points a new project to this Samsa, because `samsa` on npm is an unrelated package.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { EXIT_FAILURE, StartFailure } from '../../../../base/start-failure.ts'
import { builtFiles } from '../built-files.ts'
import type { CommandContext } from '../context.ts'
import { type Files, readFiles, rewrite } from './files.ts'
import { tarballOf } from './tarball.ts'

export interface SamsaManifest {
  readonly version: string
  readonly files: readonly string[]
  readonly devDependencies: Readonly<Record<string, string>>
}

/** Returns the folder of Samsa's npm package or clone, which `needed` requires. Throws StartFailure. */
export function packageRoot({ fs }: CommandContext, needed: string): string {
  const root = path.dirname(builtFiles())
  if (fs.stat(path.join(root, 'examples'))) return root
  throw new StartFailure(
    `Samsa's Python and Java packages do not include ${needed}. Use Samsa's npm package or a ` +
      'clone, as docs/guides/getting-started.md describes.',
    EXIT_FAILURE,
  )
}

export function samsaManifest(root: string): SamsaManifest {
  return JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as SamsaManifest
}

/** Replaces the dependency `samsa` in every package.json of the project. */
export async function dependOnSamsa(files: Files, root: string): Promise<void> {
  const samsa = samsaManifest(root)
  // A clone stays in place, so npm can link to it, unless npm would read its path as a URL. The
  // tarball or Git commit of an installed Samsa may be gone, so the project gets a copy.
  const isLinked = existsSync(path.join(root, 'src')) && !/[#%?]/.test(root)
  const tarball = `vendor/samsa-${samsa.version}.tgz`
  const packed = ['package.json', ...samsa.files.filter((name) => !name.startsWith('!'))]
  if (!isLinked) files.set(tarball, await tarballOf(readFiles(root, packed)))
  rewrite(files, /(^|\/)package\.json$/, (text, name) => {
    const target = isLinked ? root : path.relative(path.dirname(name), tarball)
    const dependency = JSON.stringify(`file:${target.replaceAll(path.sep, '/')}`)
    return text.replace(/(?<="samsa": )"[^"]*"/, () => dependency)
  })
}
