// Packs this checkout. The output of `npm pack` differs between versions of npm, so it is not read.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { root } from '../../support/source-tree.ts'
import { npm } from '../platforms/npm.ts'

/** Returns the path of the tarball. With `builds`, npm first rebuilds an outdated dist/. */
export function packSamsa(destination: string, { builds = false } = {}): string {
  npm(['pack', `--ignore-scripts=${!builds}`, '--pack-destination', destination], root)
  const { version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))
  return path.join(destination, `samsa-${version}.tgz`)
}
