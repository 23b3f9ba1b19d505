// Turns an example into a project of its own, with the files that it uses from examples/lib.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Example } from './catalog.ts'
import { withProgramName } from '../shared/hints.ts'
import { type Files, readFiles, rewrite } from '../shared/project/files.ts'
import {
  dependOnSamsa,
  type SamsaManifest,
  samsaManifest,
} from '../shared/project/samsa-dependency.ts'

/** Before `npm install`, plain `npx samsa` would download an unrelated package of that name. */
const PROJECT_PROGRAM = 'npx --no-install samsa'
const CODE = /\.(ts|js|sh)$/
/** A project that has run in place keeps its topics and passwords here. */
const DATA_FOLDER = 'data'

/** Returns the files of the project. `root` is the folder of Samsa's package. */
export async function projectFiles(root: string, example: Example): Promise<Files> {
  const samsa = samsaManifest(root)
  const folder = path.join(root, 'examples', example.name)
  const files = readFiles(folder, copiedNames(folder, example))
  addLibrary(files, readFiles(path.join(root, 'examples', 'lib')))
  if (example.script !== undefined) files.set('package.json', manifestOf(example, files, samsa))
  rewrite(files, /^README\.md$/, (text) => movedReadme(text, example))
  files.set('.gitignore', Buffer.from(`node_modules/\n/${DATA_FOLDER}/\n`))
  await dependOnSamsa(files, root)
  return files
}

function copiedNames(folder: string, { script }: Example): string[] {
  const names = readdirSync(folder)
  if (script !== undefined) return names
  // Without `npm run verify`, the checks in verify/ are Samsa's own, and need run.sh.
  const omitted = ['run.sh', DATA_FOLDER, ...(isVerifiable(folder) ? [] : ['verify'])]
  return names.filter((name) => !omitted.includes(name))
}

function isVerifiable(folder: string): boolean {
  return readFileSync(path.join(folder, 'package.json'), 'utf8').includes('"verify":')
}

/** Adds the library files that the code names, and those that they name in turn. */
function addLibrary(files: Files, library: Files): void {
  rewrite(files, CODE, (text) =>
    text.replaceAll("'../lib/", "'./lib/").replaceAll('/../lib/', '/lib/'),
  )
  // A Map's iterator also visits the entries that are added on the way.
  for (const [user, content] of files) {
    if (!CODE.test(user)) continue
    const folders = ['$library/', user.startsWith('lib/') ? './' : '/lib/']
    for (const [name, code] of library) {
      if (folders.some((folder) => content.includes(folder + name))) files.set(`lib/${name}`, code)
    }
  }
}

function manifestOf({ name, script }: Example, files: Files, samsa: SamsaManifest): Buffer {
  const imported = Object.entries(samsa.devDependencies).filter(([library]) =>
    [...files.values()].some((content) => content.includes(`from '${library}'`)),
  )
  const start = `bash ${script}`
  const manifest = {
    name,
    private: true,
    type: 'module',
    scripts: { start, test: script === 'run.sh' ? `${start} --verify` : start },
    dependencies: { ...Object.fromEntries(imported), samsa: 'file:../..' },
  }
  return Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`)
}

/** Adapts the commands, and points the links that leave the project to the installed package. */
function movedReadme(text: string, { name }: Example): string {
  // A line with an arrow belongs to a diagram, whose labels must keep their width.
  const adapted = (line: string): string =>
    line.includes('-->') ? line : withProgramName(line, PROJECT_PROGRAM)
  return text
    .replaceAll(/^.+$/gm, adapted)
    .replaceAll(`examples/${name}/`, './')
    .replaceAll('](../lib', '](lib')
    .replaceAll('](../../', '](node_modules/samsa/')
    .replaceAll('](../', '](node_modules/samsa/examples/')
}
