// Runs `samsa cluster start` and sends commands to it. That command launches the nodes itself, so
// checks that use this class also test the product's launcher.
import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../../base/clock.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { type Command, sendCommand } from '../../../src/cli/cluster/control.ts'
import type { LauncherStatus } from '../../../src/cli/cluster/launcher.ts'
import { type ClusterView, Observer } from '../../../src/cli/cluster/view.ts'
import { connectClient } from '../../../src/client/index.ts'
import type { Network } from '../../../src/net/network.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { stablePort } from '../../support/port.ts'
import { until } from '../../support/until.ts'
import { Child } from './child.ts'
import { type Login, securedLogin } from './secured.ts'
import type { Trial } from './trial.ts'

/** A cluster that has not recovered from a fault within this time is considered stuck. */
export const HEAL_MS = 120_000

export class SamsaCluster {
  readonly directory: string
  readonly bootstrap: { readonly host: string; readonly port: number }
  /** The credentials of a secured cluster, or undefined if no listener requires authentication. */
  readonly login: Login | undefined
  readonly #observer: Observer
  readonly #network: Network

  private constructor(directory: string, port: number, login: Login | undefined) {
    this.directory = directory
    this.bootstrap = { host: 'localhost', port }
    this.login = login
    const network = (this.#network = login?.network ?? tcpNetwork())
    this.#observer = new Observer({ network: async () => network, clock: systemClock() })
  }

  /** `set` lists `key=value` settings for all nodes. */
  static async start(trial: Trial, set: readonly string[] = []): Promise<SamsaCluster> {
    const directory = path.join(trial.directory(), 'cluster')
    mkdirSync(directory)
    trial.watchLogs(() => nodeLogs(directory))
    const login = trial.isSecure ? await securedLogin(trial.directory()) : undefined
    const settings = [...set, ...(login?.set ?? [])]
    for (let attempt = 0; ; attempt++) {
      const port = await stablePort()
      const words = ['bin/samsa', 'cluster', 'start', '--json', '--port', `${port}`]
      const launcher = new Child(trial, 'samsa cluster', process.execPath, [
        ...words,
        '--data-dir',
        directory,
        ...settings.flatMap((setting) => ['--set', setting]),
      ])
      try {
        await launcher.first('ready')
        // Cleanups run in reverse order, so the cluster stops before its directory is removed.
        trial.after(async () => {
          await sendCommand(directory, { name: 'stop' })
        })
        return new SamsaCluster(directory, port, login)
      } catch (error) {
        // The cluster also needs the ports that follow `port`, and one of them may be in use.
        if (attempt === 5 || !String(error).includes('is taken')) throw error
      }
    }
  }

  get brokers(): string {
    return [0, 1, 2].map((i) => `localhost:${this.bootstrap.port + i}`).join(',')
  }

  async createTopics(
    names: readonly string[],
    numPartitions: number,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const clock = systemClock()
    const bootstrap = [this.bootstrap]
    const client = await connectClient({
      network: this.#network,
      clock,
      bootstrap,
      clientId: 'harness',
    })
    const configs = Object.entries(settings).map(([name, value]) => ({ name, value }))
    const topics = names.map((name) => {
      return { name, numPartitions, replicationFactor: -1, assignments: [], configs }
    })
    const response = await client.send(CreateTopics, { topics, timeoutMs: 30_000 })
    await client.close()
    const rejected = response.topics.filter(({ errorCode }) => errorCode !== 0)
    if (rejected.length > 0) throw new Error(`topics refused: ${JSON.stringify(rejected)}`)
  }

  command(command: Command): Promise<unknown> {
    return sendCommand(this.directory, command)
  }

  async look(): Promise<ClusterView> {
    return this.#observer.look((await this.command({ name: 'status' })) as LauncherStatus)
  }

  /** Waits until all nodes are running and every partition has three in-sync replicas. */
  async whole(): Promise<ClusterView> {
    let view = await this.look()
    await until('all replicas to be in sync', HEAL_MS, async () => {
      view = await this.look()
      const { status, partitions } = view
      const areRunning = status.nodes.every(({ state }) => state === 'running')
      return (
        areRunning && partitions.length > 0 && partitions.every(({ inSync }) => inSync.length === 3)
      )
    })
    return view
  }
}

/** Returns the log files of the nodes in a cluster's directory. */
export function nodeLogs(directory: string): string[] {
  const names = existsSync(directory) ? readdirSync(directory) : []
  return names.filter((name) => name.endsWith('.log')).map((name) => path.join(directory, name))
}
