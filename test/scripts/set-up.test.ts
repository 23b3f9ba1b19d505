// Tests how npm's scripts, pip and Maven set up a clone. The clone has the real scripts, and
// stand-ins for npm, the build, the broker and Vitest that append their names to a file.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import path from 'node:path'
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { whyInstall } from '../../scripts/installed-packages.mjs'
import { lockHolder } from '../../scripts/set-up-lock.mjs'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { skipWithout, skipWithoutPrograms } from '../support/platform.ts'
import { scratchDirectory } from '../support/samsa-process.ts'
import { localEnvironment } from '../support/subprocess.ts'

const { scripts } = JSON.parse(fs.readFileSync('package.json', 'utf8'))
const COPIED = [
  ...fs.readdirSync('bin').flatMap((name) => (name.endsWith('.sh') ? [] : `bin/${name}`)),
  ...fs.readdirSync('scripts').flatMap((name) => (name.endsWith('.mjs') ? `scripts/${name}` : [])),
  'sdks/java/bundle-runtime.mjs',
]
const HERE = { optional: true, os: [process.platform], cpu: [process.arch] }
const LOCKED = {
  '': { version: '1.0.0', dependencies: { runtime: '4.0.0' }, devDependencies: { tool: '2.0.0' } },
  'node_modules/runtime': { version: '4.0.0' },
  'node_modules/tool': { version: '2.0.0', dev: true, bin: { tool: 'tool.js' } },
  'node_modules/tool/node_modules/@scope/nested': {
    version: '3.0.0',
    dev: true,
    bin: { nested: 'a.js' },
  },
  'node_modules/binary-glibc': { version: '2.0.0', ...HERE },
  'node_modules/binary-musl': { version: '2.0.0', ...HERE },
  'node_modules/binary-other': { version: '2.0.0', ...HERE, os: ['other'] },
}
const TOOL = JSON.stringify({
  version: '2.0.0',
  dependencies: { '@scope/nested': '^3' },
  optionalDependencies: { 'binary-glibc': '2', 'binary-musl': '2', 'binary-other': '2' },
})
const INSTALLED = {
  'node_modules/runtime/package.json': '{"version":"4.0.0"}',
  'node_modules/tool/package.json': TOOL,
  'node_modules/tool/node_modules/@scope/nested/package.json': '{"version":"3.0.0"}',
  'node_modules/binary-glibc/package.json': '{"version":"2.0.0"}',
  'node_modules/.bin/tool': '',
  'node_modules/.package-lock.json': '{}',
}
/** A step fails while the file NAME.fails exists, and pauses while NAME.pauses does. */
const STEP = `import fs from 'node:fs'
  import path from 'node:path'
  import { setTimeout as sleep } from 'node:timers/promises'
  import { fileURLToPath } from 'node:url'
  const write = (file, text) => {
    fs.mkdirSync(path.dirname(file), { recursive: true })
    fs.writeFileSync(file, text)
  }
  const inClone = (name) => fileURLToPath(new URL('../' + name, import.meta.url))
  async function step(name) {
    fs.appendFileSync(inClone('steps'), name + '\\n')
    console.log('in ' + name)
    while (fs.existsSync(inClone(name + '.pauses'))) await sleep(10)
    if (fs.existsSync(inClone(name + '.fails'))) process.exit(7)
  }`
const NPM = `${STEP}
  write(inClone('npm-arguments'), process.argv.slice(2).join(' '))
  if (fs.existsSync('.npmrc')) fs.copyFileSync('.npmrc', inClone('npm-settings'))
  // Like npm, which waits for its downloads after the first signal and exits at the second.
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => {})
  fs.rmSync('node_modules', { recursive: true, force: true })
  const files = Object.entries(${JSON.stringify(INSTALLED)})
  for (const [file, text] of files.slice(0, -2)) write(file, text)
  await step('install')
  for (const [file, text] of files.slice(-2)) write(file, text)`
const BUILD = `${STEP}
  import { startRecord } from './build-record.mjs'
  import { joinChunks } from '../bin/chunk-file.cjs'
  const finish = startRecord('.')
  await step('build')
  const code = '(function (module) { module.exports.main = async () => {' +
    fs.readFileSync('src/main.js') + '} })'
  write('dist/cli.cjs', joinChunks([['cli', Buffer.from(code), 0]], 0))
  finish([])`

let root: string

beforeEach(() => {
  root = path.join(scratchDirectory(), 'my clone')
  for (const name of COPIED) write(name, fs.readFileSync(name, 'utf8'))
  write('package.json', '{"dependencies":{}}')
  write('package-lock.json', JSON.stringify({ packages: LOCKED }))
  write('npm/package.json', '{"type":"module"}')
  write('npm/npm-cli.js', NPM)
  write('scripts/build.mjs', BUILD)
  write('src/main.js', "console.log('old', process.argv.slice(2))")
  for (const name of ['LICENSE', 'config/server.properties', 'steps']) write(name, '')
})

function write(name: string, text: string): void {
  fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
  fs.writeFileSync(path.join(root, name), text)
}

const read = (name: string) => fs.readFileSync(path.join(root, name), 'utf8')
const remove = (name: string) => fs.rmSync(path.join(root, name), { recursive: true })
const install = () => Object.entries(INSTALLED).forEach(([name, text]) => write(name, text))

/** Returns the steps that have run since the last call. */
function steps(): string[] {
  const names = read('steps').split('\n').slice(0, -1)
  write('steps', '')
  return names
}

const node = (words: string[], variables = {}) => start(process.execPath, words, variables)

function start(program: string, words: string[], variables = {}) {
  // On Windows, an inherited NPM_EXECPATH would take precedence over the spelling below.
  const inherited = Object.entries(localEnvironment()).filter(([name]) => !/^npm_/i.test(name))
  const env = {
    ...Object.fromEntries(inherited),
    NODE_DISABLE_COMPILE_CACHE: '1',
    SAMSA_RUNTIME_DIR: undefined,
    npm_execpath: path.join(root, 'npm', 'npm-cli.js'),
    ...variables,
  }
  const child = spawn(program, words, { cwd: root, env })
  onTestFinished(() => void child.kill())
  const output = { out: '', error: '' }
  child.stdout.on('data', (text) => (output.out += text))
  child.stderr.on('data', (text) => (output.error += text))
  const result = once(child, 'close').then(([exitCode]) => ({ exitCode, ...output }))
  return {
    child,
    result,
    async printed(text: string) {
      while (!output.error.includes(text)) {
        await Promise.race([
          once(child.stderr, 'data'),
          result.then(() => expect.fail(output.error)),
        ])
      }
    },
  }
}

/** Runs the first command of a script in package.json, with npm's variables. */
function npm(name: string, ...words: string[]) {
  const command = scripts[name].split(' && ')[0].split(' ').slice(1)
  const variables = { npm_lifecycle_event: name, npm_lifecycle_script: scripts[name] }
  return node([...command, ...words], variables)
}

describe('the installed packages', () => {
  beforeEach(install)

  test('are right without the optional packages that npm skips, and with further packages', () => {
    write('node_modules/further/package.json', '{"version":"1.0.0"}')
    expect(whyInstall(root)).toBeUndefined()
  })

  test.each(['.package-lock.json', '.bin'])('are right without %s', (name) => {
    remove(`node_modules/${name}`)
    expect(whyInstall(root)).toBeUndefined()
  })

  test('are right after a change to the lock file that affects no package', () => {
    const packages = { ...LOCKED, '': { ...LOCKED[''], version: '2' } }
    write('package-lock.json', JSON.stringify({ packages }))
    expect(whyInstall(root)).toBeUndefined()
  })

  test('are right if packages are links into a store, as with pnpm or the linked strategy', () => {
    const store = 'node_modules/.store/tool@2/node_modules'
    remove('node_modules/tool')
    remove('node_modules/binary-glibc')
    write(`${store}/tool/package.json`, TOOL)
    write(`${store}/@scope/nested/package.json`, '{"version":"3.0.0"}')
    write(`${store}/binary-glibc/package.json`, '{"version":"2.0.0"}')
    fs.symlinkSync(path.join(root, store, 'tool'), path.join(root, 'node_modules/tool'), 'junction')
    expect(whyInstall(root)).toBeUndefined()
    remove(`${store}/@scope`)
    expect(whyInstall(root)).toBe('@scope/nested is missing')
  })

  test.each(['.modules.yaml', '.yarn-integrity', '.yarn-state.yml'])(
    'may differ in indirect dependencies if a package manager has written %s',
    (name) => {
      write(`node_modules/${name}`, '')
      write('node_modules/tool/node_modules/@scope/nested/package.json', '{"version":"3.1.0"}')
      expect(whyInstall(root)).toBeUndefined()
      write('node_modules/runtime/package.json', '{"version":"3.0.0"}')
      expect(whyInstall(root)).toBe('runtime is 3.0.0, but package-lock.json has 4.0.0')
    },
  )

  test('are left alone without a lock file', () => {
    remove('package-lock.json')
    expect(whyInstall(root)).toBeUndefined()
  })

  test.each([
    ['', 'node_modules is missing'],
    ['tool', 'tool is missing'],
    ['tool/node_modules', '@scope/nested is missing'],
    ['binary-glibc', `the packages for ${process.platform}-${process.arch} are missing`],
  ])('are wrong without node_modules/%s', (name, reason) => {
    remove(`node_modules/${name}`)
    expect(whyInstall(root)).toBe(reason)
  })

  test.each(['tool', 'binary-musl'])('are wrong if %s has another version', (name) => {
    write(`node_modules/${name}/package.json`, '{"version":"2.0.1"}')
    expect(whyInstall(root)).toBe(`${name} is 2.0.1, but package-lock.json has 2.0.0`)
  })

  test('are wrong after an installation that did not finish', () => {
    for (const name of ['.package-lock.json', '.bin']) remove(`node_modules/${name}`)
    expect(whyInstall(root)).toBe('the last installation did not finish')
  })

  test('are wrong if a manifest is truncated', () => {
    write('node_modules/tool/package.json', '{"vers')
    expect(whyInstall(root)).toBe('tool is missing')
  })

  test('cannot be compared with a lock file that has a merge conflict', () => {
    write('package-lock.json', '<<<<<<< HEAD')
    expect(() => whyInstall(root)).toThrow(/^Cannot read .*package-lock\.json: .*Git\.$/s)
  })
})

describe('a built clone after npm prune --omit=dev', () => {
  beforeEach(async () => {
    await npm('start').result
    steps()
    remove('node_modules/tool/package.json')
  })

  fullTest('starts without an installation', async () => {
    expect(await npm('start').result).toEqual({ exitCode: 0, out: "old [ 'start' ]\n", error: '' })
    expect(steps()).toEqual([])
  })

  fullTest('is packed without an installation', async () => {
    for (const name of ['prepack', 'prepare']) expect((await npm(name).result).exitCode).toBe(0)
    expect(steps()).toEqual([])
  })

  fullTest(
    'is packed without an installation after npm ci --omit=dev --ignore-scripts',
    async () => {
      remove('node_modules/.cache')
      expect((await npm('prepack').result).exitCode).toBe(0)
      expect(steps()).toEqual([])
    },
  )

  fullTest('starts if dist/ was copied without the record of its build', async () => {
    remove('node_modules/.cache')
    remove('dist/source.sha256')
    expect(await npm('start').result).toMatchObject({ exitCode: 0, error: '' })
  })

  sampledTest(6).each([
    ['after an edit', 'start', () => write('src/main.js', '')],
    ['without dist/', 'start', () => remove('dist')],
    ['without a runtime package', 'start', () => remove('node_modules/runtime')],
    ['for the tests', 'test', () => {}],
    ['for npm run build', 'build', () => {}],
    [
      'for npm pack, if the source of dist/ is unknown',
      'prepack',
      () => ['node_modules/.cache', 'dist/source.sha256'].forEach((name) => remove(name)),
    ],
  ])('is set up again %s', async (_, script, change) => {
    change()
    await npm(script).result
    expect(steps()).toEqual(['install', 'build'])
  })
})

describe('npm start', () => {
  test('sets up a fresh clone, passes on its arguments, and is silent the next time', async () => {
    const out = "old [ 'start', '--set', 'a=b c' ]\n"
    expect(await npm('start', '--set', 'a=b c').result).toEqual({
      exitCode: 0,
      out,
      error:
        'samsa: installing the dependencies, because node_modules is missing\nin install\n' +
        'samsa: building dist/, because it is missing or out of date\nin build\n',
    })
    expect(read('npm-arguments')).toMatch(/^ci --include=dev --include=optional --ignore-scripts/)
    remove('.cache')
    expect(await npm('start', '--set', 'a=b c').result).toEqual({ exitCode: 0, out, error: '' })
    expect(steps()).toEqual(['install', 'build'])
    expect(fs.existsSync(path.join(root, '.cache'))).toBe(false)
  })

  fullTest('runs the new code after an edit in its own process, without installing', async () => {
    install()
    await npm('start').result
    write('src/main.js', 'console.log(process.pid); process.exitCode = 3')
    const { child, result } = npm('start')
    expect(await result).toMatchObject({ exitCode: 3, out: `${child.pid}\n` })
    expect(steps()).toEqual(['build', 'build'])
  })

  fullTest.each([
    ['install', 'installation', ['install', 'install', 'build']],
    ['build', 'build', ['install', 'build', 'build']],
  ])('starts no broker if the %s step fails, and repeats it', async (step, name, expected) => {
    write(`${step}.fails`, '')
    const error = expect.stringContaining(`samsa: The ${name} failed (exit code 7).`)
    expect(await npm('start').result).toEqual({ exitCode: 1, out: '', error })
    remove(`${step}.fails`)
    expect((await npm('start').result).exitCode).toBe(0)
    expect(steps()).toEqual(expected)
  })

  fullTest('writes nothing in a clone that another version of Node has built', async () => {
    await npm('start').result
    remove('.cache')
    write('other.cjs', "Object.defineProperty(process, 'version', { value: 'v99.0.0' })")
    const { result } = node(['--require', './other.cjs', 'scripts/set-up.mjs'])
    expect(await result).toEqual({ exitCode: 0, out: '', error: '' })
    expect(fs.existsSync(path.join(root, '.cache'))).toBe(false)
  })

  fullTest('sets up nothing in the packed package, and neither does bin/samsa alone', async () => {
    await npm('start').result
    write('src/main.js', "console.log('new')")
    const unchanged = { exitCode: 0, out: "old [ 'start' ]\n", error: '' }
    const project = { npm_lifecycle_event: 'start', npm_lifecycle_script: 'samsa start' }
    expect(await node(['bin/samsa', 'start'], project).result).toEqual(unchanged)
    for (const name of ['scripts', 'src', 'node_modules']) remove(name)
    expect(await npm('start').result).toEqual(unchanged)
  })
})

describe('a built clone after git pull', () => {
  const startsOldVersion = async () => {
    const { result } = node(['bin/samsa', 'start'])
    expect(await result).toEqual({ exitCode: 0, out: "old [ 'start' ]\n", error: '' })
    expect(read('node_modules/tool/package.json')).toContain('1.0.0')
    expect(read('node_modules/.package-lock.json')).toBe('{}')
  }

  beforeEach(async () => {
    await npm('start').result
    steps()
    write('src/main.js', "console.log('new')")
    write('node_modules/tool/package.json', TOOL.replace('2.0.0', '1.0.0'))
  })

  fullTest('keeps its packages if the installation fails, and says how to start', async () => {
    write('install.fails', '')
    const error = expect.stringContaining('previous build, run `node bin/samsa start`')
    expect(await npm('start').result).toEqual({ exitCode: 1, out: '', error })
    await startsOldVersion()
  })

  fullTest('keeps its packages if npm succeeds without the binaries', async () => {
    write('npm/npm-cli.js', `${NPM}\nfs.rmSync('node_modules/binary-glibc', { recursive: true })`)
    expect((await npm('start').result).error).toContain('The installation failed: the packages for')
    await startsOldVersion()
  })

  fullTest('keeps its packages during an installation', async () => {
    write('install.pauses', '')
    const command = npm('start')
    await command.printed('in install')
    await startsOldVersion()
    remove('install.pauses')
    expect((await command.result).out).toBe('new\n')
  })

  fullTest('is installed and built once by npm pack, which keeps standard output', async () => {
    for (const name of ['prepack', 'prepare']) {
      expect(await npm(name).result).toMatchObject({ exitCode: 0, out: '' })
    }
    expect(steps()).toEqual(['install', 'build'])
    expect(read('npm-arguments')).toContain('--dry-run=false --global=false')
  })

  fullTest(
    'is always built by npm run build, which installs only if a package is missing',
    async () => {
      await npm('build').result
      await npm('build').result
      expect(steps()).toEqual(['build', 'build'])
      remove('node_modules/tool')
      expect((await npm('build').result).exitCode).toBe(0)
      expect(steps()).toEqual(['install', 'build'])
    },
  )

  test('is never installed by prepare, which names a missing package', async () => {
    remove('node_modules/tool')
    write('build.fails', '')
    const error = expect.stringMatching(/tool is missing\. Run `npm ci`/)
    expect(await npm('prepare').result).toEqual({ exitCode: 1, out: '', error })
    expect(steps()).toEqual(['build'])
  })

  fullTest('says why it cannot be set up if it is not writable', async () => {
    remove('.cache')
    write('.cache', '')
    expect((await npm('start').result).error).toMatch(
      /^samsa: Cannot install or build in .*writable/,
    )
  })

  fullTest('is set up by pip', async (context) => {
    skipWithoutPrograms(context, 'python3')
    write('sdks/python/hatch_build.py', fs.readFileSync('sdks/python/hatch_build.py', 'utf8'))
    write('hatchling/builders/hooks/plugin/interface.py', 'class BuildHookInterface: root = ""')
    const hook = `import os, sys
sys.path.append('sdks/python')
from hatch_build import RuntimeHook
RuntimeHook.root = os.path.abspath('sdks/python')
RuntimeHook().initialize('editable', {})`
    expect(await start('python3', ['-c', hook]).result).toMatchObject({ exitCode: 0 })
    expect(steps()).toEqual(['install', 'build'])
  })

  fullTest('is set up for the documentation site, with the packages of the site', async () => {
    for (const name of ['main', 'paths', 'serve']) {
      write(`site/${name}.mjs`, fs.readFileSync(`site/${name}.mjs`, 'utf8'))
    }
    for (const name of ['package.json', 'package-lock.json']) write(`site/${name}`, read(name))
    write('site/build.mjs', 'export function buildSite() {}')
    for (const expected of [['install', 'build', 'install'], []]) {
      expect(await npm('docs', '--build-only').result).toMatchObject({ exitCode: 0 })
      expect(steps()).toEqual(expected)
    }
    expect(whyInstall(path.join(root, 'site'))).toBeUndefined()
  })
})

describe('npm test', () => {
  test('installs and builds a fresh clone, and does not build after an edit', async () => {
    expect(scripts.test).toMatch(/ && vitest run$/)
    expect((await npm('test').result).exitCode).toBe(0)
    write('src/main.js', '')
    expect(await npm('test').result).toEqual({ exitCode: 0, out: '', error: '' })
    expect(steps()).toEqual(['install', 'build'])
  })

  fullTest('repeats the build of an installation, but no later build that has failed', async () => {
    write('build.fails', '')
    await npm('test').result
    remove('build.fails')
    await npm('test').result
    expect(steps()).toEqual(['install', 'build', 'build'])
    write('src/main.js', '')
    write('build.fails', '')
    await npm('start').result
    expect((await npm('test').result).exitCode).toBe(0)
    expect(steps()).toEqual(['build'])
  })
})

describe('two commands', () => {
  fullTest.each(['install', 'build'])('take turns if one arrives during the %s', async (step) => {
    write(`${step}.pauses`, '')
    const first = npm('test')
    await first.printed(`in ${step}`)
    const second = npm('start')
    await second.printed(`samsa: waiting for process ${first.child.pid},`)
    remove(`${step}.pauses`)
    expect((await first.result).exitCode).toBe(0)
    expect((await second.result).out).toBe("old [ 'start' ]\n")
    expect(steps()).toEqual(['install', 'build'])
  })

  fullTest('set up once if they start together after a killed one', async () => {
    write(`.cache/set-up/${spawnSync(process.execPath, ['--version']).pid}`, '')
    const results = await Promise.all([npm('test').result, npm('start').result])
    expect(results.map(({ exitCode }) => exitCode)).toEqual([0, 0])
    expect(steps()).toEqual(['install', 'build'])
  })

  test('ignore an old claim whose process ID is in use again', () => {
    const claim = `.cache/set-up/${process.ppid}`
    write(claim, '')
    expect(lockHolder(root)).toBe(process.ppid)
    fs.utimesSync(path.join(root, claim), 0, 0)
    expect(lockHolder(root)).toBeUndefined()
  })
})

fullTest.for([
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)(
  'one %s stops an installation that hangs, and the next command repeats it',
  async ([signal, exitCode], context) => {
    skipWithout(context, 'signals')
    write('install.pauses', '')
    const stopped = npm('test')
    await stopped.printed('in install')
    stopped.child.kill(signal)
    expect((await stopped.result).exitCode).toBe(exitCode)
    expect(fs.readdirSync(path.join(root, '.cache/set-up'))).toEqual([])
    expect(fs.readdirSync(path.join(root, '.cache/staging'))).toEqual([])
    remove('install.pauses')
    expect((await npm('test').result).error).toContain('node_modules is missing')
    expect(steps()).toEqual(['install', 'install', 'build'])
  },
)

fullTest('npm finds the files that .npmrc names by a relative path', async () => {
  write('.npmrc', 'cache = .npm-cache\r\ncafile=${CA_FILE}\r\noffline=true\r\n')
  expect((await npm('test').result).exitCode).toBe(0)
  const cache = JSON.stringify(path.join(fs.realpathSync(root), '.npm-cache'))
  expect(read('npm-settings')).toBe(`cache = ${cache}\r\ncafile=\${CA_FILE}\r\noffline=true\r\n`)
})

fullTest('a build that watches for changes does not keep other commands waiting', async () => {
  install()
  write('build.pauses', '')
  const watching = npm('build', '--pages', '--watch')
  await watching.printed('in build')
  expect(lockHolder(root)).toBeUndefined()
  remove('build.pauses')
  await watching.result
})

fullTest('Maven bundles the current source, unless it is given a staged runtime', async () => {
  const maven = ['sdks/java/bundle-runtime.mjs', 'target', 'classes']
  await npm('start').result
  write('src/main.js', "console.log('new')")
  expect((await node(maven).result).exitCode).toBe(0)
  expect(read('classes/dev/samsa/kafka/runtime/dist/cli.cjs')).toContain("log('new')")
  write('src/main.js', "console.log('newer')")
  expect((await node(maven, { SAMSA_RUNTIME_DIR: 'target/runtime' }).result).exitCode).toBe(0)
  expect(steps()).toEqual(['install', 'build', 'build'])
})
