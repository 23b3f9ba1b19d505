// Tests background brokers as real processes, in project folders of their own.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { requestStatus } from '../../../src/cli/shared/background-control.ts'
import { processOf } from '../../../src/platform/process-table.ts'
import { MAX_SERVER_LOG_BYTES } from '../../../src/cli/start/server-log.ts'
import { clusterPort } from '../../security/running-command.ts'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { samsaProgram } from '../../support/samsa-process.ts'

const home = fs.realpathSync(fs.mkdtempSync(path.join(tmpdir(), 'samsa-')))
// The search for a project's broker must end here.
fs.mkdirSync(path.join(home, '.git'))
let program: string

beforeEach(async (context) => {
  skipWithout(context, '/proc')
  program = await samsaProgram()
})
afterAll(() => fs.rmSync(home, { recursive: true }))

function samsa(cwd: string, words: string[], env = {}) {
  return new Promise<{ code: unknown; out: string; error: string }>((resolve) => {
    const child = execFile(
      process.execPath,
      [program, ...words],
      { cwd, env },
      (failure, out, error) => resolve({ code: failure?.code ?? 0, out, error }),
    )
    child.stdin!.end('hello\n')
  })
}

const START = ['start', '--detach', '--no-console']
const newFolder = () => fs.mkdtempSync(path.join(home, 'p'))

async function started(folder: string, words: string[] = [], env = {}) {
  const { code, out, error } = await samsa(folder, [...START, '--port', '0', ...words], env)
  expect([code, error]).toEqual([0, ''])
  const pid = Number(/\(pid (\d+)\)/.exec(out)![1])
  const port = /listening +localhost:(\d+)/.exec(out)![1]!
  const hasExited = () =>
    vi.waitFor(() => expect(processOf(pid)).toBeUndefined(), { timeout: 100_000 })
  onTestFinished(async () => {
    if (processOf(pid)?.words.includes(program)) process.kill(pid, 'SIGKILL')
    await hasExited()
  })
  return { pid, port, hasExited, data: path.join(folder, 'samsa-data') }
}

fullTest('a broker exits when its directory is emptied, and a new one starts there', async () => {
  const folder = newFolder()
  const { port, data, hasExited } = await started(folder)
  expect((await samsa(folder, ['produce', 't', '-b', `localhost:${port}`])).code).toBe(0)
  const log = fs.openSync(path.join(data, 'samsa.log'), 'r')
  const visible = () => fs.readdirSync(data).filter((name) => !name.startsWith('.'))
  fs.rmSync(path.join(data, 'meta.properties'))
  for (const name of visible()) fs.rmSync(path.join(data, name), { recursive: true })
  await hasExited()
  expect(fs.readFileSync(log, 'utf8')).toMatch(/ERROR stopping the broker .*samsa-data was removed/)
  fs.closeSync(log)
  expect(visible()).toEqual([])

  // The second start also shows that a broker writes and rotates a server.log if it is asked to.
  const serverLog = path.join(folder, 'server.log')
  fs.writeFileSync(serverLog, Buffer.alloc(MAX_SERVER_LOG_BYTES))
  await started(folder, [], { SERVER_LOG_OF_SAMSA: serverLog })
  expect(fs.readFileSync(serverLog, 'utf8').match(/Kafka Server started/g)).toHaveLength(1)
  expect(fs.statSync(`${serverLog}.1`).size).toBe(MAX_SERVER_LOG_BYTES)
})

fullTest.each([[[]], [['--memory']]])(
  'a broker with %j whose directory is replaced exits, and leaves its successor reachable',
  async (words) => {
    const folder = newFolder()
    const old = await started(folder, words)
    process.kill(old.pid, 'SIGSTOP')
    fs.rmSync(old.data, { recursive: true })
    const next = await started(folder, words)
    process.kill(old.pid, 'SIGCONT')
    await old.hasExited()
    expect(await requestStatus(next.data)).toMatchObject({ pid: next.pid })
  },
)

fullTest("commands in a subfolder use the project's broker", async () => {
  const folder = newFolder()
  const { port, hasExited } = await started(folder, ['--topic', 'orders'])
  const sub = path.join(folder, 'src', 'sub')
  fs.mkdirSync(sub, { recursive: true })
  // This only reads, so a regression cannot change a real broker on port 9092.
  expect(await samsa(sub, ['ready'])).toEqual({
    code: 0,
    out: `ready at localhost:${port}\n`,
    error: '',
  })
  expect(await samsa(sub, ['topics'])).toEqual({ code: 0, out: 'orders\n', error: '' })
  fs.writeFileSync(path.join(sub, 'client'), `bootstrap.servers=127.0.0.1:${port}`)
  expect((await samsa(sub, ['topics', '--command-config', 'client'])).out).toBe('orders\n')
  expect((await samsa(sub, ['logs'])).out).toContain(`localhost:${port}`)

  const inner = path.join(folder, 'other-project')
  fs.mkdirSync(path.join(inner, '.git'), { recursive: true })
  expect((await samsa(inner, ['stop'])).out).toContain('No broker is running')

  // A start that fails leaves a samsa-data folder, which must not hide the project's broker.
  expect((await samsa(sub, [...START, '--port', port])).code).not.toBe(0)
  expect(fs.existsSync(path.join(sub, 'samsa-data'))).toBe(true)
  expect((await samsa(sub, ['status'])).code).toBe(0)
  expect((await samsa(sub, ['stop'])).out).toBe('Stopped the broker in ../../samsa-data.\n')
  await hasExited()
  const { code, error } = await samsa(sub, ['topics'])
  expect([code, error]).toEqual([1, expect.stringMatching(`is stopped.*\\s+localhost:${port}`)])
})

fullTest(
  'commands insist on a broker in memory only if it was killed, or has data on disk',
  async () => {
    const folder = newFolder()
    async function runAndStop(words: string[]) {
      const broker = await started(folder, words)
      expect((await samsa(folder, ['stop'])).code).toBe(0)
      await broker.hasExited()
      return broker
    }
    async function expectRefusal({ port }) {
      const { code, error } = await samsa(folder, ['topics'])
      expect([code, error]).toEqual([1, expect.stringMatching(`is stopped.*\\s+localhost:${port}`)])
    }
    // This runs no command, because that would reach a real broker on port 9092.
    const { data } = await runAndStop(['--memory'])
    const record = JSON.parse(fs.readFileSync(path.join(data, '.samsa-broker'), 'utf8'))
    expect(record).toEqual({ ports: { port: expect.any(Number) }, isProject: true })

    const killed = await started(folder, ['--memory'])
    process.kill(killed.pid, 'SIGKILL')
    await killed.hasExited()
    await expectRefusal(killed)

    await runAndStop([])
    await expectRefusal(await runAndStop(['--memory']))
  },
)

fullTest("seed uses the registry of the project's broker, and names it in its advice", async () => {
  const folder = newFolder()
  await started(folder, ['--schema-registry-port', '0'])
  fs.mkdirSync(path.join(folder, 'seed'))
  const files = {
    'seed.yaml': 'topics: { t: { records: t.jsonl } }\nschemas: { t-value: t.avsc }',
    't.avsc': '"int"',
    't.jsonl': '{"value":7}\n',
  }
  for (const [name, text] of Object.entries(files))
    fs.writeFileSync(path.join(folder, 'seed', name), text)
  expect((await samsa(folder, ['seed', 'seed'])).code).toBe(0)
  expect((await samsa(folder, ['export', 'copy'])).code).toBe(0)
  expect(fs.readFileSync(path.join(folder, 'copy/records/t.jsonl'), 'utf8')).toContain('"value":7')
  await samsa(folder, ['topics', 'empty', 't'])
  expect((await samsa(folder, ['seed', 'seed'])).error).toMatch(/--reload --schema-registry http/)
})

fullTest(
  "commands in a subfolder use the project's cluster, which stop leaves running",
  async () => {
    const folder = newFolder()
    const port = await clusterPort()
    const words = `cluster start --nodes 1 --port ${port} --no-console --json`.split(' ')
    const launcher = spawn(process.execPath, [program, ...words], { cwd: folder })
    const closed = once(launcher, 'close')
    onTestFinished(async () => {
      launcher.kill()
      await closed
    })
    await once(launcher.stdout, 'data')
    const sub = path.join(folder, 'sub')
    fs.mkdirSync(sub)
    const { code, error } = await samsa(sub, ['stop'])
    expect([code, error]).toEqual([
      1,
      expect.stringContaining('cluster stop --data-dir ../samsa-cluster'),
    ])
    expect((await samsa(sub, ['ready'])).out).toBe(`ready at localhost:${port}\n`)
  },
)

fullTest('commands wait for a broker that is busy, and say so', async () => {
  const cases = []
  for (const words of [['topics'], ['restart'], [...START, '--port', '0']]) {
    const folder = newFolder()
    const { pid } = await started(folder)
    onTestFinished(async () => {
      await samsa(folder, ['stop'])
    })
    cases.push({ words, folder, pid })
  }
  const waitsAndSucceeds = async ({ words, folder, pid }) => {
    process.kill(pid, 'SIGSTOP')
    const child = spawn(process.execPath, [program, ...words], { cwd: folder, env: {} })
    const closed = once(child, 'close')
    const [notice] = await once(child.stderr, 'data')
    process.kill(pid, 'SIGCONT')
    child.stdout.resume()
    expect([String(notice), await closed]).toEqual([
      expect.stringMatching(/^Still waiting for the broker to .* after 5 s/),
      [0, null],
    ])
  }
  await Promise.all(cases.map(waitsAndSucceeds))
})

fullTest("a command fails if the project's broker does not respond", async () => {
  const folder = newFolder()
  const { pid } = await started(folder)
  process.kill(pid, 'SIGSTOP')
  const { code, error } = await samsa(folder, ['topics'])
  expect([code, error]).toEqual([1, expect.stringContaining('Cannot get the address')])
})

test('config prints the values of the running broker, and then those of the next start', async () => {
  const folder = newFolder()
  const { port } = await started(folder, ['--set', 'num.partitions=3'])
  const alter = '--alter --entity-type brokers --entity-default --add-config log.retention.ms=77777'
  await samsa(folder, `kafka configs --bootstrap-server localhost:${port} ${alter}`.split(' '))
  const stored = 'log.retention.ms=77777  # data directory'
  const lines = async (...words: string[]) =>
    (await samsa(folder, ['config', ...words])).out.split('\n')
  expect(await lines()).toEqual(expect.arrayContaining(['num.partitions=3  # start', stored]))
  expect(await lines('--set', 'node.id=1')).toContain('num.partitions=1')
  await samsa(folder, ['stop'])
  expect(await lines()).toEqual(expect.arrayContaining(['num.partitions=1', stored]))
})
