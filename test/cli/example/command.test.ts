import { execFileSync, spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { expect, test, vi } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { exampleNamed, EXAMPLES } from '../../../src/cli/example/catalog.ts'
import { readFiles } from '../../../src/cli/shared/project/files.ts'
import { projectFiles } from '../../../src/cli/example/project.ts'
import { runProgram } from '../../../src/cli/process/child.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { skipWithout, skipWithoutPrograms } from '../../support/platform.ts'
import { listFiles, root } from '../../support/source-tree.ts'
import { temporaryFolder } from '../exercise/temporary-folder.ts'
import { fakeContext } from '../fake-context.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

const manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))

async function example(words: string[], more = {}) {
  const context = fakeContext({ fs: nodeFileSystem(), ...more })
  return { code: await runCommand(context, ['example', ...words]), ...context.printed }
}

test('lists every example with its needs, in 80 columns and as JSON', async () => {
  const folders = listFiles().flatMap((name) => /^examples\/([^/]+)\/README/.exec(name)?.[1] ?? [])
  const listed = JSON.parse((await example(['--json'])).out).map(({ name }) => name)
  expect(new Set(listed)).toEqual(new Set(folders))
  const { out } = await example([])
  expect(out).toMatch(/^smart-meter .* only Node\.js$/m)
  expect(out).toMatch(/^taxi .* bash, kafka-python$/m)
  expect(out).not.toMatch(/.{81}/)
})

test.each(EXAMPLES)('`example run $name --help` describes that example', async ({ name }) => {
  const { code, out } = await example(['run', name, '--help'])
  expect(code).toBe(0)
  expect(out).toContain(`samsa example run ${name}`)
  expect(out).not.toMatch(/.{81}|\.sh\b|^(#|\/\/)/m)
  expect(out.includes('--verbose')).toBe(name === 'smart-meter')
})

test.each([
  ['run', 'Missing the name'],
  ['run smartmeter', 'Did you mean smart-meter?'],
  ['copy ../src', "Unknown example '../src'"],
  ['activity', 'example run activity'],
  ['list activity', 'Unexpected argument'],
  ['copy activity --json', '--json, which applies only to list'],
])('rejects `example %s`', async (line, message) => {
  const { code, error } = await example(line.split(' '))
  expect(error).toContain(message)
  expect(code).toBe(2)
})

test('run passes on the options and returns the exit code', async () => {
  const run = vi.fn(async (_words: string[]) => 7)
  expect((await example(['run', 'smart-meter', '--mqtt', 'a b'], { run })).code).toBe(7)
  const bundle = path.join(root, 'dist/examples/smart-meter.js')
  expect(run.mock.calls[0]![0].slice(-3)).toEqual([bundle, '--mqtt', 'a b'])
  expect(run.mock.calls[0]!.at(-1)).toEqual({ endsWithParent: true })
})

test('run says that bash is missing', async () => {
  const environment = { PATH: temporaryFolder() }
  const { code, error } = await example(['run', 'metrics'], { run: runProgram, environment })
  expect(error).toContain('The example metrics needs bash.')
  expect(code).toBe(1)
})

test('says that a package without examples has none', async () => {
  const { error } = await example(['run', 'activity'], { fs: fakeContext().fs })
  expect(error).toContain('do not include the examples')
})

sampledTest(4).each(EXAMPLES)(
  'a copy of $name has every file and package that it uses',
  async ({ name }) => {
    const folder = temporaryFolder()
    expect((await example(['copy', name, folder])).code).toBe(0)
    const files = readFiles(folder)
    const own = JSON.parse(String(files.get('package.json')))
    const { samsa, ...libraries } = { ...own.dependencies, ...own.devDependencies }
    expect(path.resolve(samsa.replace('file:', ''))).toBe(root)
    expect(manifest.devDependencies).toMatchObject(libraries)

    const missing = [...files].flatMap(([file, content]) => {
      const used = (pattern: RegExp): string[] => content.toString().match(pattern) ?? []
      const exists = (target: string) =>
        target.startsWith('node_modules/samsa/')
          ? existsSync(path.join(root, target.slice('node_modules/samsa/'.length)))
          : existsSync(path.join(folder, path.dirname(file), target))
      return [
        ...used(/(?<=(from |URL\()')\.[^']+|(?<=\. "\$here\/)[^"]+/g).filter((one) => !exists(one)),
        ...used(/(?<=\$library\/)root\.sh/g).filter((one) => !files.has(`lib/${one}`)),
        ...used(/(?<=^import .* from ')\w+(?=')/gm).filter((one) => !(one in own.dependencies)),
        ...(file === 'README.md' ? used(/(?<=\]\()(?!http)[^)#]+/g) : []).filter(
          (one) => !exists(one),
        ),
      ].map((target) => `${file} -> ${target}`)
    })
    expect(missing).toEqual([])
  },
)

test.each(EXAMPLES)(
  'no command in a copy of $name can download another `samsa`',
  async (chosen) => {
    const files = [...(await projectFiles(root, chosen))]
    const downloads = files.filter(([, content]) =>
      /npx samsa [a-z]|'npx samsa'/.test(content.toString()),
    )
    expect(downloads.map(([name]) => name)).toEqual([])
  },
)

test('a copy keeps the labels in the diagram of its README', async () => {
  const files = await projectFiles(
    root,
    EXAMPLES.find(({ name }) => name === 'vehicles'),
  )
  expect(String(files.get('README.md'))).toContain('Mosquitto --> samsa mqtt --> [obd]')
})

test('run tells the example how the user runs Samsa', async () => {
  const names: unknown[] = []
  const run = async (_, environment) => names.push(environment.SAMSA_PROGRAM_NAME) && 0
  await example(['run', 'vehicles'], { run, program: 'pnpm exec samsa' })
  expect(names).toEqual(['pnpm exec samsa'])
})

test("a TypeScript project has no shell scripts and none of Samsa's verification", async () => {
  const names = [...(await projectFiles(root, exampleNamed('smart-meter'))).keys()]
  expect(names.filter((name) => /\.sh$|verify|checks/.test(name))).toEqual([])
})

test.each(['README.md', 'lib'])('copy writes nothing if the file %s exists', async (name) => {
  const folder = temporaryFolder({ [name]: 'mine' })
  const { code, error } = await example(['copy', 'activity', folder])
  expect(error).toContain('Choose another folder')
  expect(code).toBe(1)
  expect(readFiles(folder)).toEqual(new Map([[name, Buffer.from('mine')]]))
})

test('copy does not write through a dangling link', async (context) => {
  skipWithout(context, 'symbolic links')
  const folder = temporaryFolder()
  symlinkSync('elsewhere', path.join(folder, 'package.json'))
  expect((await example(['copy', 'activity', folder])).error).toContain('already exists')
  expect(readdirSync(folder)).toEqual(['package.json'])
})

test('an installed Samsa puts itself into the copy as a tarball', async (context) => {
  skipWithout(context, 'shell')
  skipWithoutPrograms(context, 'tar', 'gzip')
  const installed = temporaryFolder({ 'package.json': JSON.stringify(manifest), LICENSE: '' })
  for (const name of ['bin', 'examples/lib', 'examples/testing']) {
    cpSync(path.join(root, name), path.join(installed, name), { recursive: true })
  }
  const files = await projectFiles(installed, exampleNamed('testing'))
  const tarball = `vendor/samsa-${manifest.version}.tgz`
  expect(String(files.get('package.json'))).toContain(`"samsa": "file:${tarball}"`)
  expect(String(files.get('jest/package.json'))).toContain(`"samsa": "file:../${tarball}"`)

  const cwd = temporaryFolder()
  execFileSync('tar', ['xzf', '-'], { cwd, input: files.get(tarball) })
  const texts = (folder: string) => [...readFiles(folder)].map(String).toSorted()
  expect(texts(path.join(cwd, 'package'))).toEqual(texts(installed))
})

fullTest.for([['activity', 'lib'], ['metrics', 'lib'], ['metrics']])(
  'an incomplete manual copy of %s names samsa example copy',
  (names, context) => {
    skipWithout(context, 'shell')
    skipWithoutPrograms(context, 'bash', 'dirname')
    const project = temporaryFolder()
    writeFileSync(path.join(project, 'package.json'), '{ "type": "module" }')
    for (const name of ['src', 'node_modules']) mkdirSync(path.join(project, name))
    symlinkSync(root, path.join(project, 'node_modules/samsa'))
    for (const name of names) {
      cpSync(path.join(root, 'examples', name), path.join(project, 'demos', name), {
        recursive: true,
      })
    }
    const script = path.join(project, 'demos', names[0]!, 'run.sh')
    const { status, stderr } = spawnSync('bash', [script, '--verify'], { encoding: 'utf8' })
    expect(stderr).toContain('samsa example copy')
    expect(status).toBe(1)
  },
)
