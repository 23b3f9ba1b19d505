// Tests `start --detach`, `status` and `stop` with real files and sockets. The background process
// is simulated in this process. test/e2e/platforms/smoke.ts runs the real one.
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { detach } from '../../../src/cli/background/detach.ts'
import type { SpawnBroker } from '../../../src/cli/background/process.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import type { CommandContext } from '../../../src/cli/shared/context.ts'
import { start } from '../../../src/cli/start/command.ts'
import type { StartBroker } from '../../../src/cli/start/running-broker.ts'
import { serveRequests } from '../../../src/cli/process/control-channel.ts'
import { settingsOf } from '../../../src/cli/start/launch.ts'
import { planStart } from '../../../src/cli/start/plan.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { skipWithout } from '../../support/platform.ts'
import { fakeContext } from '../fake-context.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'samsa-'))
})
afterEach(async () => {
  await samsa('stop')
  rmSync(directory, { recursive: true })
})

function contextOnDisk(more: Partial<CommandContext> = {}) {
  return fakeContext({ fs: nodeFileSystem(), pause: () => setImmediate(), serveRequests, ...more })
}

async function samsa(...words: string[]) {
  const context = contextOnDisk()
  const exitCode = await runCommand(context, [...words, '--data-dir', directory])
  return { exitCode, ...context.printed }
}

const readyBroker: StartBroker = async () => ({
  listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 19_092 }],
  nodeId: 1,
  dataDirectory: null,
  clusterId: 'MkU3OEVBNTcwNTJENDM2Qk',
  startedInMs: 5,
  stop: async () => {},
})

function spawnerOf(startBroker: StartBroker): SpawnBroker {
  return (words, environment, logFile) => {
    let receive: ((message) => void) | undefined
    const context = contextOnDisk({
      environment,
      log: (text) => appendFileSync(logFile, text),
      tellLauncher: (message) => receive?.(message),
      ready: () => receive?.('ready'),
    })
    const exited = start(context, words, startBroker).catch(({ message, exitCode, kind }) => {
      receive?.({ failure: { message, exitCode, kind } })
      return exitCode
    })
    return {
      pid: process.pid,
      exited,
      onMessage: (receiver) => void (receive = receiver),
      disconnect: () => void (receive = undefined),
      terminate: () => context.signal('SIGTERM'),
    }
  }
}

/** A process that sends these messages, and ends. */
function ending(outcome: number | string, ...messages): SpawnBroker {
  return () => ({
    pid: 1,
    exited: Promise.resolve(outcome),
    onMessage: (receive) => messages.forEach(receive),
    disconnect() {},
    terminate() {},
  })
}

function startDetached(spawn = spawnerOf(readyBroker), context = contextOnDisk(), memory = false) {
  const words = ['--detach', '--data-dir', directory, ...(memory ? ['--memory'] : [])]
  const settingsAfter = async () => settingsOf(context, await planStart(context, words))
  const options = { words, directory, inMemory: memory, isDeclared: false, isJson: false }
  return detach(context, { ...options, environment: {}, settingsAfter }, spawn)
}

test('returns when the broker is ready, and status and stop then find it', async () => {
  const context = contextOnDisk()
  expect(await startDetached(undefined, context, true)).toBe(0)
  expect(context.printed.out).toMatch(/is ready after[^]*Try it:[^]*bin\/samsa stop --data-dir /)
  expect(context.printed.out).not.toContain('Ignoring --data-dir')
  expect(JSON.parse((await samsa('status', '--json')).out)).toMatchObject({
    state: 'running',
    pid: process.pid,
    inMemory: true,
    bootstrapServers: 'localhost:19092',
  })
  expect(await samsa('status')).toMatchObject({
    exitCode: 0,
    out: expect.stringContaining('is running in the background'),
  })
  await expect(startDetached()).rejects.toThrow(/already running .* other options: memory/)
  const again = contextOnDisk()
  expect(await startDetached(undefined, again, true)).toBe(0)
  expect(again.printed.out).toContain('is already running in the background')
  expect(await samsa('stop')).toMatchObject({ exitCode: 0, error: '' })
  expect((await samsa('logs', '--tail=1')).out).toMatch(/shut down completed\n$/)
  expect((await samsa('status')).exitCode).toBe(1)
})

test('prints why the start failed and passes on the exit code', async () => {
  const context = contextOnDisk()
  const failing: StartBroker = async ({ log }) => {
    log.info('Loading')
    throw new StartFailure('Port 1 is taken.\nChoose another.', 2)
  }
  await expect(startDetached(spawnerOf(failing), context)).rejects.toMatchObject({
    message: 'Port 1 is taken.\nChoose another.',
    exitCode: 2,
  })
  expect(context.printed.out).toMatch(/Loading\n$/)
  // Neither the log file nor the error in it affects the next start.
  const next = contextOnDisk()
  expect(await startDetached(undefined, next)).toBe(0)
  expect(next.printed.error).toBe('')
})

test('reports a broker that dies without a message', async () => {
  await expect(startDetached(ending('SIGKILL'))).rejects.toThrow('before it was ready (SIGKILL)')
  await expect(startDetached(ending(1, { error: 'TypeError: x' }))).rejects.toThrow(
    '(TypeError: x)',
  )
})

test('shows progress during a long start, and Ctrl-C stops the broker', async () => {
  let uptimeMs = 0
  const context = contextOnDisk({ uptime: () => uptimeMs })
  const slow: StartBroker = async ({ log, givenUp }) => {
    log.info('Recovering')
    await givenUp
    throw new Error('given up')
  }
  const starting = startDetached(spawnerOf(slow), context)
  while (!context.printed.out.includes('Recovering')) await setImmediate()
  uptimeMs = 3_600_000
  while (context.printed.error === '') await setImmediate()
  expect(context.printed.error).toMatch(/^The broker is still starting after 3600 s/)
  const status = await samsa('status', '--json')
  expect([status.exitCode, JSON.parse(status.out).state]).toEqual([1, 'starting'])
  context.signal('SIGINT')
  await expect(starting).rejects.toThrow(/interrupted/)
})

test('after a crash, stop signals no process and a new start succeeds', async (context) => {
  skipWithout(context, 'Unix sockets')
  // Like a stale socket, a regular file refuses connections.
  writeFileSync(path.join(directory, '.samsa-control'), '')
  const kill = vi.spyOn(process, 'kill')
  expect(await samsa('stop')).toMatchObject({ exitCode: 0, error: '' })
  expect(kill).not.toHaveBeenCalled()
  expect(await startDetached()).toBe(0)
})

test('recognises a broker without a control socket and leaves it running', async () => {
  const lock = await nodeFileSystem().lock(directory)
  expect(JSON.parse((await samsa('status', '--json')).out).state).toBe('foreground')
  const stopped = await samsa('stop')
  expect(stopped.exitCode).toBe(1)
  expect(stopped.error).toMatch(/has no control socket/)
  await expect(startDetached()).rejects.toThrow(/in use by another broker/)
  lock?.release()
})

test('writes nothing into a directory that holds other files', async () => {
  writeFileSync(path.join(directory, 'notes.txt'), '')
  await expect(startDetached()).rejects.toThrow(/is not a data directory/)
  expect(readdirSync(directory)).toEqual(['notes.txt'])
})

test('only the owner can use the control socket, whatever the umask is', async (context) => {
  skipWithout(context, 'file modes')
  await startDetached()
  expect(statSync(path.join(directory, '.samsa-control')).mode & 0o777).toBe(0o600)
})

test('does not report the error of a concurrent start that shares the log', async () => {
  const context = contextOnDisk()
  const winner: SpawnBroker = (words, environment, logFile) => {
    appendFileSync(logFile, 'samsa: Another broker is already starting in this data directory.\n')
    return spawnerOf(readyBroker)(words, environment, logFile)
  }
  expect(await startDetached(winner, context)).toBe(0)
  expect(context.printed.error).toBe('')
  expect(context.printed.out).toContain('is ready after')
  expect(context.printed.out).not.toContain('Another broker')
})

test.each(['/dev/stdin', '/dev/fd/63'])(
  'rejects %s, which the broker cannot read',
  async (file) => {
    const options = {
      words: [file, '--detach'],
      directory,
      inMemory: false,
      isDeclared: false,
      isJson: false,
      environment: {},
      settingsAfter: async () => ({}),
    }
    await expect(detach(contextOnDisk(), options, ending(0))).rejects.toThrow(`Cannot use ${file}`)
  },
)

test('of concurrent starts, one starts the broker and all succeed', async () => {
  let started = 0
  const counted: StartBroker = (options) => (started++, readyBroker(options))
  const contexts = Array.from({ length: 4 }, () => contextOnDisk())
  const starts = contexts.map((context) => startDetached(spawnerOf(counted), context))
  expect([await Promise.all(starts), started]).toEqual([[0, 0, 0, 0], 1])
  expect(contexts.filter(({ printed }) => printed.out.includes('is ready after'))).toHaveLength(1)
  expect(contexts.map(({ printed }) => printed.error).join('')).toBe('')
})

test('takes no lock, which the broker of a concurrent start may need at that moment', async () => {
  const fs = nodeFileSystem()
  const lock = vi.spyOn(fs, 'lock')
  expect(await startDetached(undefined, contextOnDisk({ fs }))).toBe(0)
  expect(lock).not.toHaveBeenCalled()
})

test.each(['directory-in-use', 'control-socket-taken'])(
  'tries again if its broker fails with %s, and no other one has started',
  async (name) => {
    const loser = ending(1, { failure: { message: 'Any words.', exitCode: 1, kind: { name } } })
    await expect(startDetached(loser)).rejects.toThrow('Any words.')
    const spawners = [loser, loser, loser, spawnerOf(readyBroker)]
    expect(await startDetached((...values) => spawners.shift()!(...values))).toBe(0)
  },
)

test.each([
  { KAFKA_COMPRESSION_TYPE: 'none' },
  { KAFKA_LISTENERS: 'orders,billing' },
  { SAMSA_UNKNOWN: '1' },
])('status, logs and stop find their directory despite %j', async (variables) => {
  writeFileSync(path.join(directory, 'samsa.log'), `a line about ${directory}\n`)
  for (const command of ['status', 'logs', 'stop']) {
    const context = contextOnDisk({ environment: { ...variables, KAFKA_LOG_DIRS: directory } })
    await runCommand(context, [command])
    expect(context.printed).toMatchObject({ out: expect.stringContaining(directory), error: '' })
  }
})
