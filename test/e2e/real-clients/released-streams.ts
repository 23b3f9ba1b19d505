// Builds samsa/streams from Git history, at the last release that was based on kafkajs.
import { execFile } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import type { Trial } from './trial.ts'

export const RELEASE = 'cef1a64'

const run = promisify(execFile)

/** Resolves with the URL of the built module, which is removed when the trial ends. */
export async function releasedStreams(trial: Trial): Promise<string> {
  const directory = trial.directory()
  const archive = path.join(directory, 'source.tar')
  const sources = ['base', 'protocol', 'storage', 'src', 'package.json']
  await run('git', ['archive', '--output', archive, RELEASE, ...sources]).catch(
    (cause: unknown) => {
      throw new Error(`this clone lacks the commit ${RELEASE}: git fetch --unshallow`, { cause })
    },
  )
  await run('tar', ['-xf', archive, '-C', directory])
  symlinkSync(path.resolve('node_modules'), path.join(directory, 'node_modules'))
  const outfile = path.join(directory, 'dist', 'streams.js')
  await build({
    entryPoints: [path.join(directory, 'src', 'streams', 'index.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
  })
  return pathToFileURL(outfile).href
}
