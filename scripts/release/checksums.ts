// Writes the checksums of a release in the format of `sha256sum`.
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Build } from './build.ts'

/** Covers all files of this version in the directory, including those of other targets. */
export function writeChecksums({ out, version }: Build): string {
  const isOfVersion = (name: string): boolean =>
    name.startsWith('samsa') && (name.includes(`-${version}.`) || name.includes(`-${version}-`))
  const lines = readdirSync(out)
    .filter(isOfVersion)
    .sort()
    .map((name) => {
      const hash = createHash('sha256').update(readFileSync(path.join(out, name)))
      return `${hash.digest('hex')}  ${name}\n`
    })
  const file = path.join(out, 'SHA256SUMS')
  writeFileSync(file, lines.join(''))
  return file
}
