// Runs a `samsa` server command as a process, and records the TCP ports on which it and its child
// processes listen.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import { freePorts } from '../support/port.ts'
import { scratchDirectory } from '../support/samsa-process.ts'
import { KEEP_MODULE_URLS, sourceProgram } from '../support/source-process.ts'
import { localEnvironment } from '../support/subprocess.ts'

const PROGRAM = `
  import { appendFileSync } from 'node:fs'
  import { Server } from 'node:net'
  import { main } from './src/cli/main.ts'
  const { listen } = Server.prototype
  Server.prototype.listen = function (...all) {
    this.prependOnceListener('listening', () => {
      const address = this.address()
      if (address.port) appendFileSync(__filename + '.ports', JSON.stringify(address) + '\\n')
    })
    return listen.apply(this, all)
  }
  main()`
const READY = /ready|^ +listening|http:\/\//m
let bundle: Promise<string> | undefined

/** Returns a free port, above which the ports of a small cluster's controllers are free too. */
export const clusterPort = (): Promise<number> => freePorts(103)

/** Resolves once the command is ready. Rejects with its output if it exits before that. */
export async function startCommand(
  words: readonly string[],
  { cwd = scratchDirectory(), env = {}, ready = READY } = {},
) {
  const program = path.join(scratchDirectory(), 'samsa.cjs')
  writeFileSync(program, await (bundle ??= sourceProgram(PROGRAM, [KEEP_MODULE_URLS])))
  const child = spawn(process.execPath, [program, ...words], {
    cwd,
    env: { ...localEnvironment(), ...env },
  })
  const closed = once(child, 'close')
  const stop = async (): Promise<void> => void (child.kill(), await closed)
  onTestFinished(stop)
  let [out, error] = ['', '']
  child.stderr.on('data', (chunk) => (error += chunk))
  await new Promise<void>((resolve, reject) => {
    child.stdout.on('data', (chunk) => ready.test((out += chunk)) && resolve())
    void closed.then(() => reject(new Error(out + error)))
  })
  const ports = (): AddressInfo[] =>
    readFileSync(`${program}.ports`, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
  return { out, printed: () => out + error, ports, stop }
}
