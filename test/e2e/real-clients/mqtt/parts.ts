// Runs the servers that carry the devices' messages as processes that can be killed and restarted:
// either Samsa with its own MQTT port, or Mosquitto connected to Samsa through `samsa mqtt`.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { stablePort } from '../../../support/port.ts'
import { type Program, startProgram } from '../../../support/program.ts'
import type { Trial } from '../trial.ts'

export const PROGRAMS = path.resolve('test/e2e/real-clients/mqtt/programs')

export async function startOwnPort(trial: Trial, routes: readonly string[]) {
  const [kafka, port] = [await stablePort(), await stablePort()]
  const options = ['--mqtt-port', String(port), ...routeWords(routes)]
  const samsa = new Part(trial, 'samsa', /started/, [...samsaStart(trial, kafka), ...options])
  await samsa.start()
  return { kafka, port, samsa }
}

export async function startBehindMosquitto(
  trial: Trial,
  routes: readonly string[],
  version: string,
  limits = ['max_queued_messages 0'],
) {
  const [kafka, port] = [await stablePort(), await stablePort()]
  const home = trial.directory()
  const settings = [`listener ${port} 127.0.0.1`, 'allow_anonymous true', 'persistence true']
  settings.push(`persistence_location ${home}/`, ...limits, 'user root')
  const file = path.join(home, 'mosquitto.conf')
  writeFileSync(file, settings.join('\n'))
  const mosquitto = new Part(trial, 'mosquitto', /running/, ['mosquitto', '-c', file])
  const samsa = new Part(trial, 'samsa', /started/, samsaStart(trial, kafka))
  const words = [process.execPath, 'bin/samsa', 'mqtt', '--connect', `mqtt://127.0.0.1:${port}`]
  words.push('--bootstrap-server', `127.0.0.1:${kafka}`, '--mqtt-version', version)
  const bridgeWith = (own: readonly string[]) =>
    new Part(trial, 'bridge', /Connected to the MQTT broker/, [...words, ...routeWords(own)])
  const bridge = bridgeWith(routes)
  for (const part of [mosquitto, samsa, bridge]) await part.start()
  return { kafka, port, samsa, mosquitto, bridge, bridgeWith }
}

/** A program that can be restarted with the same command line. */
export class Part {
  readonly #logFile: string
  readonly #isReady: RegExp
  readonly #words: readonly string[]
  #program: Program | undefined

  constructor(trial: Trial, name: string, isReady: RegExp, words: readonly string[]) {
    this.#logFile = path.join(trial.directory(), `${name}.log`)
    this.#isReady = isReady
    this.#words = words
    trial.after(() => this.kill())
  }

  async start(): Promise<void> {
    const [command, ...words] = this.#words
    this.#program = startProgram(command!, words, { logFile: this.#logFile })
    await this.#program.line(this.#isReady, 60_000)
  }

  pid(): number {
    return this.#program!.pid
  }

  async kill(): Promise<void> {
    await this.#program?.kill()
  }

  async killAndStart(): Promise<void> {
    await this.kill()
    await this.start()
  }

  async stop(): Promise<void> {
    await this.#program!.stop()
  }
}

function samsaStart(trial: Trial, port: number): string[] {
  const data = path.join(trial.directory(), 'data')
  return [process.execPath, 'bin/samsa', 'start', '--port', String(port), '--data-dir', data]
}

export function routeWords(routes: readonly string[]): string[] {
  return routes.flatMap((route) => ['--route', route])
}
