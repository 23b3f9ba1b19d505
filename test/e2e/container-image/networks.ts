// Creates three network namespaces joined by a bridge, as a container engine does: the host, which
// has the bridge, the broker's container, and a client's container, which may run a schema
// registry. All of them are removed at the end of the run.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { programOutput, runProgram } from '../../support/program.ts'
import { killOnExit } from '../../support/subprocess.ts'
import type { Service } from './compose.ts'

export type Side = 'host' | 'broker' | 'client'

const ADDRESSES: Readonly<Record<Side, string>> = {
  host: '172.31.7.1',
  broker: '172.31.7.2',
  client: '172.31.7.3',
}
/** Forwards published host ports to a container, like an engine's userland proxy. */
const PROXY = `const net = require('node:net')
let left = process.argv.length - 1
for (const pair of process.argv.slice(1)) {
  const [from, to, address] = pair.split(':')
  net.createServer((near) => {
    const far = net.connect(Number(to), address)
    near.pipe(far).pipe(near)
    for (const one of [near, far]) one.on('error', () => { near.destroy(); far.destroy() })
  }).listen(Number(from), () => --left === 0 && console.log('listening'))
}`

export class Networks {
  readonly #prefix = `samsa${process.pid}`

  constructor() {
    for (const side of ['host', 'broker', 'client'] as const) {
      ip('netns', 'add', this.name(side))
      this.#in(side, 'link', 'set', 'lo', 'up')
      // `ip netns exec` mounts these files over their counterparts in /etc.
      const files = path.join('/etc/netns', this.name(side))
      mkdirSync(files, { recursive: true })
      writeFileSync(path.join(files, 'hosts'), this.hosts(side))
    }
    this.#in('host', 'link', 'add', 'bridge', 'type', 'bridge')
    this.#in('host', 'addr', 'add', `${ADDRESSES.host}/24`, 'dev', 'bridge')
    this.#in('host', 'link', 'set', 'bridge', 'up')
    for (const side of ['broker', 'client'] as const) {
      const peer = ['peer', 'name', 'eth0', 'netns', this.name(side)]
      this.#in('host', 'link', 'add', side, 'type', 'veth', ...peer)
      this.#in('host', 'link', 'set', side, 'master', 'bridge', 'up')
      this.#in(side, 'addr', 'add', `${ADDRESSES[side]}/24`, 'dev', 'eth0')
      this.#in(side, 'link', 'set', 'eth0', 'up')
      this.#in(side, 'route', 'add', 'default', 'via', ADDRESSES.host)
    }
  }

  name(side: Side): string {
    return `${this.#prefix}-${side}`
  }

  /** Returns the content of /etc/hosts. The host cannot resolve container names. */
  hosts(side: Side): string {
    const containers =
      side === 'host' ? '' : `${ADDRESSES.broker} broker\n${ADDRESSES.client} schema-registry\n`
    return `127.0.0.1 localhost\n${containers}`
  }

  /** Publishes ports until the returned function is called. */
  async publish(ports: Service['ports'], side: Side = 'broker'): Promise<() => void> {
    const pairs = ports.map(({ host, container }) => `${host}:${container}:${ADDRESSES[side]}`)
    const words = ['netns', 'exec', this.name('host'), process.execPath, '-e', PROXY, ...pairs]
    const proxy = spawn('ip', words, { stdio: ['ignore', 'pipe', 'inherit'] })
    killOnExit(proxy)
    await once(proxy.stdout, 'data')
    return () => proxy.kill('SIGKILL')
  }

  /** Runs one of this machine's programs in the network namespace of `side`. */
  run(side: Side, program: readonly string[], input?: string): Promise<string> {
    const command = ['netns', 'exec', this.name(side), ...program]
    return programOutput('ip', command, { timeoutMs: 60_000, ...(input && { input }) })
  }

  remove(): void {
    for (const side of ['host', 'broker', 'client'] as const) {
      ip('netns', 'del', this.name(side))
      rmSync(path.join('/etc/netns', this.name(side)), { recursive: true, force: true })
    }
  }

  #in(side: Side, ...words: readonly string[]): void {
    ip('-n', this.name(side), ...words)
  }
}

function ip(...words: readonly string[]): void {
  runProgram('ip', words)
}
