// Writes the licence texts of the npm packages whose code is bundled into dist/.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

const HEADING =
  'The files in this directory include code from the following packages, under these licences.\n'

/**
 * Writes THIRD-PARTY-NOTICES.txt into `directory`. Throws if a bundled package has no licence file.
 * @param {readonly import('esbuild').Metafile[]} metafiles
 * @param {string} directory
 * @param {readonly string[]} embedded bundled files that esbuild did not read itself
 */
export function writeNotices(metafiles, directory, embedded = []) {
  const inputs = metafiles.flatMap((metafile) => Object.keys(metafile.inputs)).concat(embedded)
  const folders = inputs.flatMap(
    (input) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? [],
  )
  const notices = [...new Set(folders)].toSorted((a, b) => (a < b ? -1 : 1)).map(noticeOf)
  const file = path.join(directory, 'THIRD-PARTY-NOTICES.txt')
  writeFileSync(file, [HEADING, ...new Set(notices)].join(`\n${'-'.repeat(80)}\n`))
}

function noticeOf(folder) {
  const read = (name) => readFileSync(path.join(folder, name), 'utf8')
  const { name, version, license } = JSON.parse(read('package.json'))
  const text = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each))
  if (text === undefined) throw new Error(`${name} is bundled, but has no licence file.`)
  return `${name} ${version} (${license})\n\n${read(text).trim()}\n`
}
