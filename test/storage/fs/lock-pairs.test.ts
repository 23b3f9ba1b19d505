// Checks that a directory has one owner for each pair of lock kinds, with real processes.
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { afterEach, beforeEach, expect } from 'vitest'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { skipWithout, skipWithoutPrograms } from '../../support/platform.ts'
import { ended, sourceProgram } from '../../support/source-process.ts'

/** Claims the directory that each line of input names. An empty line releases it. */
const CLAIMANT = `
  import { createInterface } from 'node:readline'
  import { claimDataDirectory } from './src/config/data-directory.ts'
  import { nodeFileSystem } from './storage/fs/node-fs.ts'
  import fs from 'node:fs'
  // Without /proc, as on macOS, a long path needs a link in /tmp, which a sandbox may deny.
  if (process.env.DENY_SHORT_PATH) {
    const { existsSync } = fs
    fs.existsSync = (file) => file !== '/proc/self/fd' && existsSync(file)
    fs.mkdtempSync = () => {
      throw Object.assign(new Error('denied'), { code: 'EPERM' })
    }
  }
  let lock
  createInterface(process.stdin).on('line', async (directory) => {
    let outcome = 'owner'
    try {
      if (directory === '') lock?.release()
      else lock = await claimDataDirectory(nodeFileSystem(), directory, (text) => (outcome += ': ' + text))
    } catch (error) {
      outcome = error.message
    }
    console.log(outcome)
  })`

/** Runs a program in which socket(AF_UNIX) fails with the given errno, as in a sandbox. */
const DENY_SOCKETS = `
import ctypes, errno, os, struct, sys
call = {'x86_64': 41, 'aarch64': 198}[os.uname().machine]
LOAD, IF_EQUAL, RETURN = 0x20, 0x15, 6
rules = [(LOAD, 0, 0, 0), (IF_EQUAL, 0, 3, call), (LOAD, 0, 0, 16), (IF_EQUAL, 0, 1, 1),
         (RETURN, 0, 0, 0x50000 + getattr(errno, sys.argv[1])), (RETURN, 0, 0, 0x7fff0000)]
code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *rule) for rule in rules))
header = struct.pack('HP', len(rules), ctypes.addressof(code))
prctl, n = ctypes.CDLL(None).prctl, ctypes.c_ulong
assert prctl(38, n(1), n(0), n(0), n(0)) == 0 and prctl(22, n(2), header, n(0), n(0)) == 0
os.execv(sys.argv[2], sys.argv[2:])`

const KINDS = {
  normal: [],
  sandboxed: ['python3', '-c', DENY_SOCKETS, 'EPERM'],
  'no socket support': ['python3', '-c', DENY_SOCKETS, 'EAFNOSUPPORT'],
  'no flock': ['env', 'PATH=/nonexistent'],
  'no short path': ['env', 'DENY_SHORT_PATH=1'],
}
type Kind = keyof typeof KINDS

const OWNER = /^owner$/
const IN_USE = /^The data directory \S+ is in use by another broker/
const CANNOT_TELL = /^Cannot tell whether .*EPERM.*delete \S+\/\.samsa-lock\.$/
const WARNED = /^owner: Cannot tell whether /

/** The first process, the second, and the second's outcome while the first lives and after SIGKILL. */
const PAIRS: [Kind, Kind, RegExp, RegExp][] = [
  ['normal', 'normal', IN_USE, OWNER],
  ['normal', 'sandboxed', CANNOT_TELL, CANNOT_TELL],
  ['sandboxed', 'normal', IN_USE, OWNER],
  ['sandboxed', 'sandboxed', IN_USE, OWNER],
  ['normal', 'no short path', CANNOT_TELL, CANNOT_TELL],
  ['no short path', 'normal', IN_USE, OWNER],
  ['no short path', 'no short path', IN_USE, OWNER],
  ['normal', 'no flock', IN_USE, OWNER],
  ['no flock', 'normal', IN_USE, OWNER],
  ['no socket support', 'normal', IN_USE, OWNER],
  // Earlier releases open these directories, so a lock that cannot be tested only causes a warning.
  ['sandboxed', 'no flock', WARNED, WARNED],
  ['normal', 'no socket support', WARNED, WARNED],
]

let program: Promise<string> | undefined
let root = ''
const children: ChildProcess[] = []
const fresh = () => mkdtempSync(`${root}/${'long'.repeat(20)}-`)

beforeEach(async (context) => {
  skipWithout(context, '/proc')
  skipWithoutPrograms(context, 'python3', 'flock')
  root = mkdtempSync(`${tmpdir()}/samsa-locks-`)
  writeFileSync(`${root}/claimant.cjs`, await (program ??= sourceProgram(CLAIMANT)))
})
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
  rmSync(root, { recursive: true, force: true })
})

function start(kind: Kind) {
  const [command, ...words] = [...KINDS[kind], process.execPath, `${root}/claimant.cjs`]
  const child = spawn(command, words, { stdio: ['pipe', 'pipe', 'inherit'] })
  children.push(child)
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const claim = async (directory: string): Promise<string> => {
    child.stdin.write(`${directory}\n`)
    return (await lines.next()).value
  }
  return { claim, release: () => claim(''), kill: () => (child.kill('SIGKILL'), ended(child)) }
}

sampledTest(15).for(PAIRS)(
  '%s, then %s',
  async ([firstKind, secondKind, whileAlive, afterKill]) => {
    const [first, second, directory] = [start(firstKind), start(secondKind), fresh()]
    expect(await first.claim(directory)).toMatch(OWNER)
    expect(await second.claim(directory)).toMatch(whileAlive)
    await second.release()
    await first.kill()
    expect(await second.claim(directory)).toMatch(afterKill)
  },
)

const EXCLUSIVE_PAIRS = PAIRS.filter(
  (pair) => !pair.includes(WARNED) && !pair.includes('no socket support'),
)

fullTest.for(EXCLUSIVE_PAIRS)('%s and %s at the same moment', async ([firstKind, secondKind]) => {
  const both = [start(firstKind), start(secondKind)]
  for (let round = 0; round < 20; round++) {
    await Promise.all(both.map((one) => one.release()))
    const directory = fresh()
    const outcomes = await Promise.all(both.map((one) => one.claim(directory)))
    expect(outcomes.filter((outcome) => outcome.startsWith('owner'))).toHaveLength(1)
    expect(outcomes.join('\n')).toMatch(/in use by another broker|Cannot tell whether/)
  }
})

fullTest('both ways out of a stale socket in a sandbox work', async () => {
  const [sandboxed, normal] = [start('sandboxed'), start('normal')]
  const remedies = [
    (directory: string) => normal.claim(directory).then(normal.release),
    async (directory: string) => rmSync(`${directory}/.samsa-lock`),
  ]
  for (const remedy of remedies) {
    const [killed, directory] = [start('normal'), fresh()]
    await killed.claim(directory)
    await killed.kill()
    expect(await sandboxed.claim(directory)).toMatch(CANNOT_TELL)
    expect(readdirSync(directory)).toEqual(['.samsa-lock'])
    await remedy(directory)
    expect(await sandboxed.claim(directory)).toMatch(OWNER)
  }
})

fullTest('the owner of the socket also holds an existing lock file', async () => {
  const [normal, sandboxed, directory] = [start('normal'), start('sandboxed'), fresh()]
  await sandboxed.claim(directory).then(sandboxed.release)
  expect(await normal.claim(directory)).toMatch(OWNER)
  rmSync(`${directory}/.samsa-lock`)
  expect(await sandboxed.claim(directory)).toMatch(IN_USE)
  await normal.release()
  expect(await sandboxed.claim(directory)).toMatch(OWNER)
  expect(await normal.claim(directory)).toMatch(IN_USE)
  expect(existsSync(`${directory}/.samsa-lock`)).toBe(false)
})
