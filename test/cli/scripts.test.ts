import { spawn, spawnSync } from 'node:child_process'
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { skipWithout, skipWithoutPrograms } from '../support/platform.ts'
import { fullTest } from '../support/full-test.ts'

const bin = path.resolve(import.meta.dirname, '../../bin')
const home = mkdtempSync(path.join(tmpdir(), 'samsa-scripts-'))

// A fake `node` that prints its arguments, one per line, instead of running them.
writeFileSync(path.join(home, 'node'), '#!/bin/sh\nprintf "%s\\n" "$@"\n')
chmodSync(path.join(home, 'node'), 0o755)

afterAll(() => rmSync(home, { recursive: true }))
beforeEach((context) => {
  skipWithout(context, 'shell')
  skipWithoutPrograms(context, 'awk', 'dirname', 'mkdir', 'nohup')
})

function run(script: string, words: readonly string[], more: Record<string, string> = {}) {
  const env = { PATH: `${home}:${process.env['PATH']}`, LOG_DIR: home, ...more }
  const { status, stdout, stderr } = spawnSync(path.join(bin, script), words, {
    env,
    encoding: 'utf8',
  })
  return { status, stderr, words: stdout.trimEnd().split('\n') }
}

test('kafka-server-start.sh passes the file and its options on', () => {
  const { words } = run('kafka-server-start.sh', [
    'my config/server.properties',
    '--override',
    'a=1 2',
    '--override=b=3',
    '--port',
    '0',
  ])
  expect(words).toEqual([
    path.join(bin, 'samsa'),
    'start',
    'my config/server.properties',
    '--override',
    'a=1 2',
    '--override=b=3',
    '--port',
    '0',
  ])
})

test('kafka-server-start.sh -daemon runs in the background, with its output in LOG_DIR', () => {
  const { status } = run('kafka-server-start.sh', ['-daemon', 'x'], { LOG_DIR: `${home}/logs` })
  expect(status).toBe(0)
  let output = ''
  // The process outlives the script, so poll until it has written its output.
  for (let i = 0; i < 1_000_000 && !output.includes('\nx\n'); i++) {
    output = readFileSync(`${home}/logs/kafkaServer.out`, 'utf8')
  }
  expect(output).toBe(`${path.join(bin, 'samsa')}\nstart\nx\n`)
})

test('kafka-server-start.sh asks the broker for a server.log in LOG_DIR', () => {
  mkdirSync(`${home}/other`)
  writeFileSync(`${home}/other/node`, '#!/bin/sh\necho "$SERVER_LOG_OF_SAMSA"\n', { mode: 0o755 })
  const env = { PATH: `${home}/other:${process.env['PATH']}`, LOG_DIR: `${home}/my logs` }
  expect(run('kafka-server-start.sh', ['x'], env).words).toEqual([`${home}/my logs/server.log`])
})

test('kafka-server-start.sh prints its usage if no file is given', () => {
  const { status, stderr } = run('kafka-server-start.sh', [])
  expect(status).toBe(1)
  expect(stderr).toMatch(/^Usage: .*kafka-server-start\.sh \[-daemon\] server\.properties/)
})

test('kafka-storage.sh runs samsa storage', () => {
  const { words } = run('kafka-storage.sh', ['format', '-t', 'ID'])
  expect(words).toEqual([path.join(bin, 'samsa'), 'storage', 'format', '-t', 'ID'])
})

test('zookeeper-server-start.sh says that it is not needed', () => {
  const { status, words } = run('zookeeper-server-start.sh', ['config/zookeeper.properties'])
  expect(status).toBe(0)
  expect(words[0]).toMatch(/not needed/)
})

test('kafka-server-stop.sh stops only brokers of its own directory that match its options', () => {
  // Output of `ps` in the format that the script requests: the pid and the arguments.
  const own = path.join(bin, 'samsa')
  const processes = [
    `101 node ${own} start config/server.properties`,
    `102 node ${own} start`,
    '103 node bin/samsa start',
    '104 node /elsewhere/bin/samsa start x',
    `105 node ${own} topics list`,
  ]
  const lines = processes.map((line) => `echo '${line}'`).join('\n')
  writeFileSync(path.join(home, 'ps'), `#!/bin/sh\n${lines}\n`)
  chmodSync(path.join(home, 'ps'), 0o755)
  // `kill` is a shell builtin, but a function of the same name takes precedence.
  const script = readFileSync(path.join(bin, 'kafka-server-stop.sh'), 'utf8')
  const file = path.join(home, 'kafka-server-stop.sh')
  writeFileSync(
    file,
    script
      .replace('set -u\n', 'set -u\nkill() { echo "$@"; }\n')
      .replace(/^bin=.*$/m, `bin='${bin}'`),
  )
  const env = { PATH: `${home}:${process.env['PATH']}` }
  const { stdout, status } = spawnSync('sh', [file], { env, encoding: 'utf8' })
  expect([status, stdout]).toEqual([0, '-s TERM 101 102\n'])

  const properties = path.join(home, 'a node.properties')
  writeFileSync(properties, '#node.id=2\r\nnode.id = 1\r\nprocess.roles=broker')
  const nodes = ['', '--override node.id=2', '--set=node.id=21 --set process.roles=controller'].map(
    (more, i) => `echo ' 10${i} node ${own} start ${properties} ${more}'`,
  )
  writeFileSync(path.join(home, 'ps'), `#!/bin/sh\n${nodes.join('\n')}\n`)
  const stop = (...words) => spawnSync('sh', [file, ...words], { env, encoding: 'utf8' }).stdout
  expect(stop('--node-id=2')).toBe('-s TERM 101\n')
  expect(stop('--node-id', '1', '--process-role=controller')).toBe('-s TERM 100\n')
  expect(stop('--process-role=broker')).toBe('-s TERM 100 101\n')
  expect(stop('--node-id=3')).toBe('No kafka server to stop\n')
})

fullTest(
  'kafka-server-stop.sh does not match itself, and exits with 0 after stopping a broker',
  async (context) => {
    skipWithoutPrograms(context, 'ps')
    // Use a copy so that the script cannot match real brokers of this checkout.
    const copy = path.join(home, 'copy')
    mkdirSync(copy)
    const script = path.join(copy, 'kafka-server-stop.sh')
    copyFileSync(path.join(bin, 'kafka-server-stop.sh'), script)
    const stop = () => {
      const { status, stdout, stderr } = spawnSync('sh', [script], { encoding: 'utf8' })
      return { status, stdout, stderr }
    }
    const none = { status: 1, stdout: 'No kafka server to stop\n', stderr: '' }
    expect(stop()).toEqual(none)
    const words = ['-e', 'console.log("up"); setInterval(() => {}, 1e9)', `${copy}/samsa`, 'start']
    const broker = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
    await new Promise((resolve) => broker.stdout.once('data', resolve))
    const ended = new Promise((resolve) => broker.once('exit', (_, signal) => resolve(signal)))
    expect(stop()).toEqual({ status: 0, stdout: '', stderr: '' })
    expect(await ended).toBe('SIGTERM')
    expect(stop()).toEqual(none)
  },
)

test('kafka-server-stop.sh reports a missing ps, and not a missing broker', () => {
  const options = { env: { PATH: path.join(home, 'empty') }, encoding: 'utf8' } as const
  const result = spawnSync('/bin/sh', [path.join(bin, 'kafka-server-stop.sh')], options)
  expect(result).toMatchObject({
    status: 1,
    stdout: '',
    stderr: expect.stringContaining('ps is missing'),
  })
})
