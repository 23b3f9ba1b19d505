// Writes the licence texts of the npm packages whose code is bundled into dist/.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

const HEADING =
  'The files in this directory include code from the following packages, under these licences.\n'
const README_LICENCE = /^#+ licen[cs]e\s([^]*Copyright[^]*)/im

/**
 * Writes THIRD-PARTY-NOTICES.txt into `directory`. Throws if a bundled package has no licence text.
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
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each))
  // Some packages have their licence only at the end of the README.
  const readme = existsSync(path.join(folder, 'README.md')) ? read('README.md') : ''
  const text = file === undefined ? README_LICENCE.exec(readme)?.[1] : read(file)
  if (text === undefined) throw new Error(`${name} is bundled, but has no licence text.`)
  return `${name} ${version} (${license})\n\n${text.trim()}\n`
}
