// Runs sixteen `samsa start --detach` at once, and expects all to succeed with one broker. The
// rounds alternate between a new project, a stopped broker and a killed one.
//
// Usage: tsx test/e2e/concurrent-starts/main.ts [ROUNDS]
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'

const STARTS = 16
const ROUNDS = Number(process.argv[2] ?? 20)
const PROGRAM = path.resolve('bin/samsa')
const BEFORE = ['a new project', 'a stopped broker', 'a killed broker']

const cwd = mkdtempSync(path.join(tmpdir(), 'samsa-'))
const samsa = async (...words: string[]) =>
  (await promisify(execFile)(process.execPath, [PROGRAM, ...words], { cwd })).stdout
const isStopped = () =>
  samsa('status').then(
    () => false,
    () => true,
  )

async function endBroker(pid: number, next: string | undefined): Promise<void> {
  if (next === 'a killed broker') {
    process.kill(pid, 'SIGKILL')
    while (!(await isStopped())) await setTimeout(50)
  } else await samsa('stop')
  if (next === 'a new project') rmSync(path.join(cwd, 'samsa-data'), { recursive: true })
}

/** Returns the process ID of the broker. */
async function startAll(): Promise<number> {
  const starts = Array.from({ length: STARTS }, () => samsa('start', '--detach'))
  await Promise.allSettled(starts)
  const printed = await Promise.all(starts)
  const { pid } = JSON.parse(await samsa('status', '--json'))
  for (const text of printed) assert.ok(text.includes(`(pid ${pid})`), text)
  assert.equal(printed.filter((text) => !text.includes('already running')).length, 1)
  assert.equal(await samsa('consume', 'orders', '--from-beginning'), 'seeded\n')
  return pid
}

for (const folder of ['.git', 'seed']) mkdirSync(path.join(cwd, folder))
writeFileSync(path.join(cwd, 'samsa.yaml'), 'port: 0\nno-console: true\nseed: seed\n')
writeFileSync(path.join(cwd, 'seed/seed.yaml'), 'topics: {orders: {records: [{value: seeded}]}}')
try {
  for (let round = 0; round < ROUNDS; round++) {
    const pid = await startAll()
    console.log(`ok  round ${round + 1}: ${STARTS} starts after ${BEFORE[round % BEFORE.length]}`)
    await endBroker(pid, BEFORE[(round + 1) % BEFORE.length])
  }
} finally {
  await samsa('stop')
  rmSync(cwd, { recursive: true })
}
