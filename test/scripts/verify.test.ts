// Tests the stage table of `npm run verify` against this checkout, and the runner in a temporary Git
// repository with stages of its own.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { buildSync } from 'esbuild'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import { Inputs, isNpmTestOnly, matchesAny } from '../../scripts/verify-inputs.ts'
import { NPM_TEST_ONLY, STAGES } from '../../scripts/verify-stages.ts'
import { AREAS } from '../../scripts/verify-stages/areas.ts'
import { skipWithout, skipWithoutPrograms } from '../support/platform.ts'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { localEnvironment } from '../support/subprocess.ts'

describe('the stage table', () => {
  const CODE = /^(base|bench|bin|docker|examples|protocol|scripts|sdks|src|storage|test)\//
  let inputs
  beforeEach(() => void (inputs ??= new Inputs(STAGES)))
  const selectedBy = (file) =>
    STAGES.filter((stage) => inputs.dependsOnAny(stage, [file])).map(({ name }) => name)

  test('every source and harness file selects a stage or is left to npm test', () => {
    const running = STAGES.filter(({ isStatic }) => !isStatic)
    const covered = new Set(running.flatMap((stage) => inputs.of(stage)))
    const code = inputs.files.filter((file) => CODE.test(file) && !file.endsWith('/tsconfig.json'))
    expect(
      code.filter((file) => !covered.has(file) && !isNpmTestOnly(file)),
      "add their folder to a stage's sources or to NPM_TEST_ONLY in scripts/verify-stages.ts",
    ).toEqual([])
  })

  test('every stage is in one area, and no area has the name of a stage', () => {
    const names = STAGES.map(({ name }) => name)
    expect(AREAS.flatMap(({ stages }) => stages).toSorted()).toEqual(names.toSorted())
    expect(AREAS.filter(({ name }) => names.includes(name))).toEqual([])
  })

  test('every stage has a typical duration', () => {
    const typical = JSON.parse(readFileSync('scripts/verify-stages/typical-seconds.json', 'utf8'))
    const keys = STAGES.map(({ name, short }) => (short === undefined ? name : `${name} --short`))
    expect(keys.filter((key) => !(typical[key] >= 0))).toEqual([])
  })

  test('every path in the table matches a file', () => {
    const patterns = [...NPM_TEST_ONLY, ...STAGES.flatMap(({ sources }) => sources)]
    const isStale = (pattern) => !inputs.files.some((file) => matchesAny(file, [pattern]))
    expect(patterns.filter(isStale)).toEqual([])
  })

  sampledTest(3).for([
    ['src/addons/streams/record-cache.ts', 'lab'],
    ['src/simulation/simulation.ts', 'sim'],
    ['storage/log/log.ts', 'sim'],
    ['test/e2e/real-clients/python/ledger.py', 'crash'],
    ['test/e2e/real-clients/hand-over/in-place.ts', 'hand-over'],
    ['test/support/program.ts', 'oracle'],
  ])('%s selects %s', ([file, stage]) => {
    expect(selectedBy(file)).toContain(stage)
  })

  test('an interoperability check selects only the stages that run it', () => {
    expect(selectedBy('test/e2e/real-clients/mirror.ts')).toEqual(['test-types', 'mirror'])
  })
})

describe('the runner', () => {
  const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-verify-'))
  afterAll(() => rmSync(scratch, { recursive: true }))
  const stage = (name, more = {}) => ({
    name,
    covers: name,
    command: `sh test/${name}/run.sh full`,
    short: `sh test/${name}/run.sh short`,
    sources: [`src/${name}/`],
    skipsBuild: true,
    ...more,
  })
  const stages = [
    stage('one'),
    stage('two', { skipsBuild: false, fullNeeds: ['no-such-program'] }),
    stage('three', { command: 'npm run three', short: undefined }),
  ]
  const areas = [
    { name: 'first', after: 'a', stages: ['one', 'two'] },
    { name: 'last', after: 'b', stages: ['three'] },
  ]
  const program = path.join(scratch, 'verify.mjs')
  const contents = `import { verify } from './scripts/verify-runner.ts'
    process.exitCode = await verify(...${JSON.stringify([stages, areas])}, process.argv.slice(2))`
  const stdin = { contents, resolveDir: process.cwd() }
  buildSync({ stdin, bundle: true, platform: 'node', format: 'esm', outfile: program })

  let tree
  beforeEach((context) => {
    skipWithoutPrograms(context, 'git')
    tree = mkdtempSync(path.join(scratch, 'tree-'))
    git('init', '-q')
    const scripts = { three: 'tsx test/three/main.ts', build: 'echo built >> dist/cli.cjs' }
    write('package.json', JSON.stringify({ scripts }))
    write('.gitignore', 'dist/\nlogs/\n')
    for (const name of ['one', 'two']) {
      write(`src/${name}/a.ts`, 'first\nsecond\n')
      write(`test/${name}/run.sh`, 'exit 0\n')
    }
    write('test/three/main.ts', "import '../support/used.ts'\n")
    write('test/support/used.ts')
    write('dist/cli.cjs')
    commit()
  })

  function verify(words) {
    const env = { ...localEnvironment(), TEST_CACHE_DIR: path.join(tree, 'logs') }
    const args = [program, ...words.split(' ')]
    return spawnSync(process.execPath, args, { cwd: tree, env, encoding: 'utf8' })
  }
  const listed = (words) => JSON.parse(verify(`--list --json ${words}`).stdout)
  const names = (words) => listed(words).map(({ name }) => name)
  const read = (file) => readFileSync(path.join(tree, file), 'utf8')
  const git = (...words) => execFileSync('git', words, { cwd: tree, stdio: 'pipe' })

  function write(file, text = '') {
    mkdirSync(path.dirname(path.join(tree, file)), { recursive: true })
    writeFileSync(path.join(tree, file), text)
  }

  function commit() {
    const who = ['-c', 'user.name=test', '-c', 'user.email=test@localhost']
    git('add', '-A')
    git(...who, '-c', 'commit.gpgsign=no', 'commit', '-qm', 'change')
  }

  fullTest('--changed selects stages by new, modified and committed files', () => {
    write('src/one/new.ts')
    expect(names('--changed')).toEqual(['one'])
    commit()
    write('test/support/used.ts', 'changed')
    expect(names('--changed')).toEqual(['three'])
    expect(names('--changed=HEAD~1 two')).toEqual(['one', 'two', 'three'])
    const { status, stderr } = verify('--changed=nowhere')
    expect([status, stderr]).toEqual([2, expect.stringContaining('no commit nowhere')])
  })

  fullTest('--changed sees deleted sources and client programs, but not unit tests', () => {
    write('test/three/unit.test.ts')
    expect(names('--changed')).toEqual([])
    rmSync(path.join(tree, 'src/one/a.ts'))
    write('test/three/programs/client.py')
    expect(names('--changed')).toEqual(['one', 'three'])
  })

  fullTest('an area selects its stages, and heads them in the list', () => {
    expect(names('first')).toEqual(['one', 'two'])
    expect(names('last two three')).toEqual(['two', 'three'])
    expect(verify('--list').stdout).toMatch(/^first: .*\n {2}one .*\n {2}two .*\nlast: /)
  })

  fullTest('the list shows the last duration on this machine, or else a typical one', () => {
    const typical = { 'one --short': 30, 'two --short': 20, three: 61 }
    write('scripts/verify-stages/typical-seconds.json', JSON.stringify(typical))
    const times = (words) => verify(`--list ${words}`).stdout.match(/[~>]?\d:\d\d/g)
    expect(times('--short')).toEqual(['~0:30', '~0:20', '~1:01', '~1:51'])
    write('logs/verify-seconds.json', JSON.stringify({ one: 5 }))
    expect(times('first last')).toEqual(['0:05', '>0:20', '~1:01', '>1:26'])
  })

  test('continues after a failed stage, and exits with 1', (context) => {
    skipWithout(context, 'shell')
    write('test/one/run.sh', 'exit 1\n')
    const { status, stdout } = verify('--short one two')
    expect([status, stdout]).toEqual([1, expect.stringMatching(/one +FAILED.*\ntwo +passed/)])
  })

  fullTest('runs the short form, and keeps its duration outside the tracked files', (context) => {
    skipWithout(context, 'shell')
    write('test/one/run.sh', 'echo form $1\n')
    commit()
    expect(verify('one --short').stderr).toMatch(/^ {2}one +\? /m)
    expect(read('logs/verify/one.log')).toBe('form short\n')
    expect(verify('one --short').stderr).toMatch(/^ {2}one +\d+:\d\d /m)
    expect(String(git('status', '--porcelain'))).toBe('')
  })

  fullTest('says why a stage was skipped', (context) => {
    skipWithout(context, 'shell')
    write('test/one/run.sh', 'echo no network; exit 77\n')
    const { status, stdout } = verify('one two --json')
    expect(JSON.parse(stdout).stages).toMatchObject([
      { result: 'skipped', reasons: expect.arrayContaining(['no network']) },
      { result: 'skipped', reasons: ['needs no-such-program'] },
    ])
    expect(status).toBe(77)
  })

  fullTest('rebuilds an outdated dist/ before a stage uses it', (context) => {
    skipWithout(context, 'shell')
    verify('two --short')
    expect(read('dist/cli.cjs')).toBe('')
    utimesSync(path.join(tree, 'dist/cli.cjs'), 1, 1)
    verify('two --short')
    expect(read('dist/cli.cjs')).toBe('built\n')
  })
})
