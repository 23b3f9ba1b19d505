// Starts the process of watchdog-program.ts, and sends it orders. Ryuk is not used, because
// it needs an image and the engine's socket in a container, and removes by label instead of by ID.
//
// The watchdog cleans up after each chaos round, after Ctrl-C and after kill -9. It leaves images,
// networks that are still in use, and anything that a container has created through the engine's
// socket.
import { spawn } from 'node:child_process'
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { Writable } from 'node:stream'
import { RestError } from '../../net/rest/exchange.ts'
import { IN_BACKGROUND } from '../../platform/spawn.ts'
import { inlineProgram } from './inline-program.ts'
import { type EngineResponse, messageIn, type RealEngine } from './real-engine.ts'
import {
  type Creation,
  ledgerOf,
  removalChecks,
  type WatchdogCommand,
  watchdogMain,
  type WatchdogMessage,
} from './watchdog-program.ts'

/** Limits the watchdog's memory. */
const MAX_CREATIONS = 100_000
const EXITED =
  "Samsa's watchdog process has exited early, so this run cannot create or remove containers. " +
  "Look for leftovers with 'docker ps --all'."

export class Watchdog {
  readonly #engine: RealEngine
  readonly #input: Writable
  readonly #exited: Promise<void>
  readonly #pendingRequests = new Map<number, (response?: EngineResponse) => void>()
  #creations = 0

  constructor(engine: RealEngine, notify: (message: string) => void) {
    this.#engine = engine
    const script = inlineProgram(watchdogMain, [
      'node:http',
      'node:readline',
      ledgerOf,
      removalChecks,
    ])
    const child = spawn(process.execPath, ['-e', script, engine.socketPath], {
      ...IN_BACKGROUND,
      stdio: ['pipe', 'pipe', 'ignore'],
      env: { ...process.env, NODE_OPTIONS: undefined },
    })
    this.#input = child.stdin.on('error', () => undefined)
    createInterface({ input: child.stdout }).on('line', (line) => {
      const message = JSON.parse(line) as WatchdogMessage
      if ('id' in message) return this.#pendingRequests.get(message.id)?.(message.response)
      const object = message.leftOver.replace(/^\/(\w+)s\//, '$1 ')
      notify(`Cannot remove the ${object}: ${messageIn(message.response.text)}`)
    })
    this.#exited = new Promise((resolve) => child.on('error', resolve).on('close', resolve)).then(
      (exitCode) => {
        this.#input.destroy()
        if (exitCode !== 0) notify(EXITED)
        for (const settle of this.#pendingRequests.values()) settle()
      },
    )
  }

  /** Resolves with the engine's response. Rejects with RestError if there is none. */
  async create(create: Creation): Promise<EngineResponse> {
    if (!this.#input.writable) throw new RestError(503, EXITED)
    const id = ++this.#creations
    if (id > MAX_CREATIONS) {
      const limit = `${MAX_CREATIONS} containers, networks and volumes`
      throw new RestError(429, `One run can create at most ${limit}. Split the tests.`)
    }
    const response = await new Promise<EngineResponse | undefined>((resolve) => {
      this.#pendingRequests.set(id, resolve)
      this.#send({ id, create })
    })
    this.#pendingRequests.delete(id)
    if (response === undefined) throw new RestError(503, EXITED)
    if (response.status === 0) throw this.#engine.unreachable(new Error(response.text))
    return response
  }

  /** Removes the created objects that have all labels of any filter. */
  remove(filters: readonly (readonly string[])[]): void {
    this.#send({ remove: filters })
  }

  /** Removes all created objects. */
  close(): Promise<void> {
    this.#input.end()
    return this.#exited
  }

  #send(order: WatchdogCommand & { readonly id?: number }): void {
    if (this.#input.writable) this.#input.write(`${JSON.stringify(order)}\n`)
  }
}
