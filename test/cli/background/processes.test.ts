// Tests background brokers as real processes, in project folders of their own.
import { execFile } from 'node:child_process'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { requestStatus } from '../../../src/cli/shared/background-control.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { processOf } from '../../../src/platform/process-table.ts'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { MAX_SERVER_LOG_BYTES } from '../../../src/cli/start/server-log.ts'
import { memoryNetwork } from '../../../src/net/memory-network.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { skipWithout } from '../../support/platform.ts'
import { samsaProgram } from '../../support/samsa-process.ts'
import { fakeContext } from '../fake-context.ts'
import { fullTest } from '../../support/full-test.ts'

const home = fs.realpathSync(fs.mkdtempSync(path.join(tmpdir(), 'samsa-')))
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

test("commands in a subfolder name the project's broker, but keep their defaults", async () => {
  const folder = newFolder()
  const { port, data, pid } = await started(folder)
  const sub = path.join(folder, 'sub')
  fs.mkdirSync(sub)
  const stopped = await samsa(sub, ['stop'])
  expect(stopped).toMatchObject({ code: 0, error: expect.stringContaining(`pass -d ${data}.`) })
  expect(processOf(pid)).toBeDefined()

  // These run on an in-memory network, so that they cannot reach a real broker on port 9092.
  const errorOf = async (...words: string[]) => {
    const machine = { ...thisMachine(), absolute: (name) => path.resolve(sub, name) }
    const clock = systemClock()
    const network = async () => memoryNetwork(clock)
    const context = fakeContext({ fs: nodeFileSystem(), machine, clock, network })
    await runCommand(context, words)
    return context.printed.error
  }
  for (const words of [['produce', 't'], ['topics', 'list'], ['ready'], ['schema-registry']]) {
    expect(await errorOf(...words)).toContain(`pass -b localhost:${port}.`)
    expect(await errorOf(...words, '-b', 'localhost:9092')).not.toContain('Warning')
  }
  for (const command of ['status', 'logs']) expect(await errorOf(command)).toContain(`-d ${data}.`)
})
