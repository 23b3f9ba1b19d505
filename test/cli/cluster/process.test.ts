import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { pause } from '../../../base/clock.ts'
import { silentLogger } from '../../../base/logger.ts'
import { runningApache } from '../../../src/cli/cluster/apache-process.ts'
import { stopOrphanedNodes } from '../../../src/cli/cluster/pid-files.ts'
import { pidFile, settingsFile } from '../../../src/cli/cluster/plan.ts'
import { startProcess } from '../../../src/cli/cluster/process.ts'
import { problemReporter } from '../../../src/cli/start/launcher-reports.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { scratchDirectory } from '../../support/samsa-process.ts'
import { fakeContext } from '../fake-context.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'samsa-cluster-'))
afterAll(() => rmSync(directory, { recursive: true }))

fullTest('a paused node left behind by a killed launcher is resumed and exits', async (context) => {
  skipWithout(context, 'signals')
  const program = "process.on('disconnect', () => process.exit(7)); process.send('ready')"
  const words = ['-e', program, settingsFile(directory, 2)]
  const node = spawn(process.execPath, words, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
  await new Promise((resolve) => node.once('message', resolve))
  const ended = new Promise((resolve) => node.once('exit', resolve))
  node.kill('SIGSTOP')
  node.disconnect()
  writeFileSync(pidFile(directory, 2), `${node.pid}\n${settingsFile(directory, 2)}\n`)
  // Simulate a stale pid file whose pid was reused by another process, here this test.
  writeFileSync(pidFile(directory, 3), `${process.pid}\n${settingsFile(directory, 3)}\n`)
  await stopOrphanedNodes({ fs: nodeFileSystem(), pause }, directory, [1, 2, 3])
  expect(await ended).toBe(7)
})

test('finds Apache Kafka by its properties file and never kills it because of a pid file', async (context) => {
  skipWithout(context, '/proc')
  const program = "process.on('disconnect', () => process.exit(7)); process.send('ready')"
  const words = ['-e', program, 'kafka.Kafka', 'node4.properties']
  const node = spawn(process.execPath, words, {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  await new Promise((resolve) => node.once('message', resolve))
  const ended = new Promise((resolve) => node.once('exit', resolve))
  writeFileSync(pidFile(directory, 4), `${node.pid}\nnode4.properties\n`)
  await stopOrphanedNodes({ fs: nodeFileSystem(), pause: () => Promise.resolve() }, directory, [4])
  const found = [4, 5].map((id) => runningApache(directory, id))
  node.disconnect()
  expect(await ended).toBe(7)
  expect(found).toEqual([{ pid: node.pid, isByHand: true, wasPaused: false }, undefined])
})

test.for([
  ['the same', 'SIGKILL'],
  ['another', 'SIGTERM'],
])('a node whose pid file is in %s directory ends with %s', async ([where, signal], context) => {
  skipWithout(context, '/proc')
  const cwd = scratchDirectory()
  writeFileSync(settingsFile(cwd, 1), '')
  const words = ['-e', 'console.log(); process.stdin.resume()', './node1.properties']
  const node = spawn(process.execPath, words, { cwd })
  await new Promise((resolve) => node.stdout.once('data', resolve))
  const ended = new Promise((resolve) => node.once('exit', (_, by) => resolve(by)))
  const started = where === 'another' ? scratchDirectory() : `${cwd}/.`
  writeFileSync(pidFile(started, 1), `${node.pid}\n./node1.properties\n`)
  await stopOrphanedNodes({ fs: nodeFileSystem(), pause: () => Promise.resolve() }, started, [1])
  node.kill()
  expect(await ended).toBe(signal)
})

/** Runs `source` as node 2, and returns why it has ended and what the launcher has printed. */
async function runNode(source: string) {
  const cwd = scratchDirectory()
  const program = path.join(cwd, 'node.cjs')
  writeFileSync(program, source)
  const { argv } = process
  process.argv = ['node', program]
  onTestFinished(() => void (process.argv = argv))
  const context = fakeContext({ fs: nodeFileSystem() })
  const why = await new Promise<string>((resolve) => {
    const ended = (_, reason) => resolve(reason)
    const node = startProcess(context, cwd, 2, { ready: () => node.end(), ended })
  })
  return { why, printed: context.printed.error }
}

sampledTest(3).each([
  [
    [{ failure: { message: 'Any words.', takenPort: { port: 9093, holder: 'process 7' } } }],
    /^Port 9093 is taken\. Stop process 7, .* another --port\.$/,
  ],
  [[{ failure: { message: 'num.partitions is x.' } }], /^num\.partitions is x\.$/],
  [[{ error: 'Error: ENOTSUP' }], /^Error: ENOTSUP; see .*node2\.log\.$/],
  [
    [{ obstacle: 'denied' }, { obstacle: 'denied' }, { failure: { message: 'Not registered.' } }],
    /^Not registered\.\nEarlier warning: denied\nSee .*node2\.log\.$/,
  ],
  [[], /^see .*node2\.log\.$/],
])('takes the exit reason from the messages %j, and not from the log', async (messages, reason) => {
  const { why } = await runNode(`console.log('samsa: Port 1 is taken')
    for (const message of ${JSON.stringify(messages)}) process.send(message)`)
  expect(why).toMatch(reason)
})

test("repeats a node's first truncations of committed records in the terminal", async () => {
  const { printed } = await runNode(
    `for (let i = 0; i < 5; i++) process.send({ recordsLost: 'truncating t-' + i })
    process.send('ready')
    process.on('disconnect', () => process.exit())`,
  )
  expect(printed.match(/Node 2: .*/g)).toEqual(
    [0, 1, 2].map((index) => `Node 2: truncating t-${index}`),
  )
  expect(printed.match(/more\s+such\s+warnings/g)).toHaveLength(1)
})

test('a node reports its errors, and its warnings until it is ready', () => {
  const told: unknown[] = []
  const environment = { NODE_OF_CLUSTER: 'c' }
  const context = fakeContext({ environment, tellLauncher: (message) => void told.push(message) })
  const config = loadConfig({ set: ['log.dirs=c/node2'] })
  const { log, ready } = problemReporter({ context, config, log: silentLogger, token: undefined })
  log.warn('truncated', { file: 'c/node2/t-0/0.log' })
  log.warn('no TLS')
  ready()
  log.warn('later')
  log.error('fatal')
  expect(told).toEqual([
    { recordsLost: 'truncated file=c/node2/t-0/0.log' },
    { obstacle: 'no TLS' },
    { error: 'fatal' },
  ])
})
