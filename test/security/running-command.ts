// Runs a `samsa` server command as a process, and records the TCP ports on which it and its child
// processes listen.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import { freePorts } from '../support/port.ts'
import { samsaProgram, scratchDirectory } from '../support/samsa-process.ts'
import { localEnvironment } from '../support/subprocess.ts'

const RECORDER = `
  const { appendFileSync } = require('node:fs')
  const { Server } = require('node:net')
  const { listen } = Server.prototype
  Server.prototype.listen = function (...all) {
    this.prependOnceListener('listening', () => {
      const address = this.address()
      if (address.port) appendFileSync(__filename + '.ports', JSON.stringify(address) + '\\n')
    })
    return listen.apply(this, all)
  }`
const READY = /ready|^ +listening|http:\/\//m

/** Returns a free port, above which the ports of a small cluster's controllers are free too. */
export const clusterPort = (): Promise<number> => freePorts(103)

/** Resolves once the command is ready. Rejects with its output if it exits before that. */
export async function startCommand(
  words: readonly string[],
  { cwd = scratchDirectory(), env = {}, ready = READY } = {},
) {
  const recorder = path.join(scratchDirectory(), 'recorder.cjs')
  writeFileSync(recorder, RECORDER)
  // Samsa passes Node's options on to its child processes.
  const child = spawn(process.execPath, ['--require', recorder, await samsaProgram(), ...words], {
    cwd,
    env: { ...localEnvironment(), ...env },
  })
  const closed = once(child, 'close')
  const stop = async (): Promise<void> => {
    child.kill()
    await closed
  }
  onTestFinished(stop)
  let [out, error] = ['', '']
  child.stderr.on('data', (chunk) => (error += chunk))
  await new Promise<void>((resolve, reject) => {
    child.stdout.on('data', (chunk) => ready.test((out += chunk)) && resolve())
    void closed.then(() => reject(new Error(out + error)))
  })
  const ports = (): AddressInfo[] =>
    readFileSync(`${recorder}.ports`, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
  return { out, printed: () => out + error, ports, stop }
}
