// Launchers name files, commands and services in strings, which no compiler checks. These tests read
// the launchers, and check that each name exists.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { COMMANDS } from '../../src/cli/commands.ts'
import { EXAMPLES } from '../../src/cli/example/catalog.ts'
import { TOOLS } from '../../src/cli/kafka-tools/tools.ts'
import { loadConfig } from '../../src/config/load.ts'
import { read } from '../support/pages.ts'
import { listFiles, root } from '../support/source-tree.ts'

const files = listFiles()
const filesLike = (pattern: RegExp) => files.filter((file) => pattern.test(file))
const scripts = filesLike(/^(bin|examples)\/.*\.sh$|^docker\/(bin\/|Dockerfile)/)
const exists = (...parts: string[]) => existsSync(path.join(root, ...parts))

/** Returns the matches outside comment lines. */
function namesIn(file: string, pattern: RegExp): string[] {
  return (
    read(file)
      .replaceAll(/^\s*(#|\/\/).*/gm, '')
      .match(pattern) ?? []
  )
}

/** Expects that the launchers have matches, and that `isKnown` accepts each of them. */
function expectKnown(
  launchers: string[],
  pattern: RegExp,
  isKnown: (name: string, folder: string) => boolean,
) {
  const uses = launchers.flatMap((file) => namesIn(file, pattern).map((name) => ({ file, name })))
  expect(uses).not.toEqual([])
  expect(uses.filter(({ file, name }) => !isKnown(name, path.dirname(file)))).toEqual([])
}

test('each script of a Kafka tool runs the tool of its name', () => {
  const wrappers = filesLike(/^bin\/kafka-(?!server-|storage).*\.sh$/)
  const tools = wrappers.map((file) => namesIn(file, /(?<=samsa" kafka )\S+(?= "\$@"$)/gm).join())
  expect(tools.map((tool) => `bin/kafka-${tool}.sh`)).toEqual(wrappers)
  expect(tools.toSorted()).toEqual(Object.keys(TOOLS).toSorted())
})

test('the commands that scripts pass to samsa exist', () => {
  const command = /(?<=(\/samsa"|"\$samsa"|(^ *|[(|] ?|exec |-volume |=\w+ )samsa) )[a-z][\w-]*/gm
  expectKnown(scripts, command, (name) => COMMANDS.some((one) => one.name === name))
})

test.each([
  ['bin', () => 'bin'],
  ['here', (folder: string) => folder],
  ['root', () => '.'],
  ['library', () => 'examples/lib'],
])('the files that scripts name below $%s exist', (variable, folderOf) => {
  const launchers = filesLike(/^(bin|examples)\/.*\.sh$/).filter(
    // The library's $here is the example that uses it.
    (file) => variable !== 'here' || !file.startsWith('examples/lib/'),
  )
  // A path that continues with a variable or a wildcard is checked up to its last folder.
  const file = new RegExp(`(?<=\\$${variable}"?/)(?!dist|node_modules)[\\w./-]+(?=["/:\\s])`, 'g')
  expectKnown(launchers, file, (name, folder) => exists(folderOf(folder), name))
})

test('the files that the launchers in bin/ require exist', () => {
  const launchers = filesLike(/^bin\/(samsa|.*\.cjs)$/)
  expectKnown(launchers, /(?<=require\(')\.\/[^']+/g, (name) => exists('bin', name))
})

test("the programs that the image's scripts run exist", () => {
  // Other names with this prefix are data, and follow a slash or a dot.
  const program =
    /(?<=[\s"(]|usr\/local\/bin\/)(samsa-(?!data\b)[a-z-]+|[a-z-]+-start|prepare-image)(?=[\s")])/g
  expectKnown(filesLike(/^docker\//), program, (name) => exists('docker/bin', name))
})

test('the Dockerfile and the Compose file name files that exist', () => {
  const file = /(?<=\/package\/|dockerfile: )[\w./-]+/g
  expectKnown(['docker/Dockerfile', 'docker/compose.yml'], file, (name) => exists(name))
})

test("with the image's variables, the broker accepts other machines on the exposed port", () => {
  const variables = namesIn('docker/Dockerfile', /(?<=^ENV ).*/gm).map((line) => line.split('='))
  const config = loadConfig({ environment: Object.fromEntries(variables) })
  const [port] = namesIn('docker/Dockerfile', /(?<=^EXPOSE )\d+/gm)
  expect(config.get('listeners').join()).toMatch(new RegExp(`://(0\\.0\\.0\\.0)?:${port}\\b`))
})

test("the files in the examples' npm scripts exist", () => {
  const manifests = filesLike(/^examples\/[^/]+\/package\.json$/)
  expectKnown(manifests, /(?<= )[\w/.-]+\.[jt]s\b/g, (name, folder) => exists(folder, name))
})

test.each(EXAMPLES)('the example $name has its launcher', ({ name, script }) => {
  expect(files).toContain(`examples/${name}/${script ?? 'src/main.ts'}`)
})

test('the programs that run.sh starts by name exist', () => {
  const launchers = filesLike(/^examples\/[^/]+\/run\.sh$/)
  expectKnown(launchers, /(?<=^start_services .*)\b[a-z-]+/gm, (name, folder) =>
    exists(folder, `${name}.js`),
  )
  expectKnown(launchers, /(?<=^(run|launch) )[a-z]+/gm, (name, folder) =>
    exists(folder, `js/${name}.js`),
  )
})

test.each(EXAMPLES.filter(({ name }) => exists('examples', name, 'src/services')))(
  'the example $name starts exactly the programs in its src/services',
  ({ name }) => {
    const launchers = filesLike(new RegExp(`^examples/${name}/(src/(main|system)|verify/main)\\.`))
    const service =
      /(?<=startService\(')[\w-]+|(?<=(SERVICES = |startServices\([^()[]*)\[[^\]]*')[\w-]+(?=')/g
    const instances = launchers.flatMap((file) => namesIn(file, service))
    const started = new Set(instances.map((one) => one.replace(/-\d+$/, '')))
    expect([...started].map((one) => `examples/${name}/src/services/${one}.ts`).toSorted()).toEqual(
      filesLike(new RegExp(`^examples/${name}/src/services/`)).toSorted(),
    )
  },
)
