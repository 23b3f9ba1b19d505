// Publishes the console of each broker on a free loopback port.
//
// If only a mounted file or a script secures all listeners, the console is still published, and the
// broker logs why it is disabled.
//
// The port is from 21000 to 26098, and depends on the project's name.
import { createHash } from 'node:crypto'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { SECURITY_PROTOCOLS } from '../../config/listeners.ts'
import type { Network } from '../../net/network.ts'
import { CONSOLE_PORT, MAX_PORT_ATTEMPTS } from '../process/free-port.ts'
import { listOf, type Project, replicasOf, usesPort } from './project.ts'
import type { Replacement } from './replacement.ts'

/** A range with few well-known ports, below the ports that systems assign to connections. */
const FIRST_PORT = 21_000
const PORT_COUNT = 5000

/** `previous` is the text of the last override file, whose containers may hold their ports now. */
export async function publishConsoles(
  network: Network,
  project: Project,
  replacements: readonly Replacement[],
  previous: string,
): Promise<void> {
  // A port that is free now may belong to a project that is stopped, so each has its own range.
  const first =
    FIRST_PORT + (createHash('sha256').update(project.name).digest().readUInt32BE() % PORT_COUNT)
  const range = Array.from({ length: MAX_PORT_ATTEMPTS }, (_, i) => first + i)
  const unused = range.filter((port) => !usesPort(project, port))
  const earlier = unused.filter((port) => previous.includes(`"127.0.0.1:${port}:`))
  const candidates = unused.filter((port) => !earlier.includes(port))
  for (const node of replacements.filter(({ role }) => role === 'broker')) {
    if (node.service.network_mode === 'host') {
      // In a container, the console listens on all interfaces.
      node.startOptions.push('--no-console')
      if (node.keepsCommand) {
        node.warnings.push(
          'The console may listen on all interfaces of the host. To disable it, pass ' +
            '--no-console to the start script in its command.',
        )
        continue
      }
    }
    const obstacle = obstacleOf(node)
    const published = obstacle
      ? undefined
      : (earlier.shift() ?? (await takeFreePort(network, candidates)))
    if (published === undefined) {
      node.warnings.push(`The console is not published, because ${obstacle ?? 'no port is free'}.`)
      continue
    }
    // With the same port on both sides, the address in the broker's log works on the host.
    node.console = { published, target: node.keepsCommand ? CONSOLE_PORT : published }
    node.startOptions.push(`--console-port=${published}`)
  }
}

function obstacleOf(node: Replacement): string | undefined {
  const { network_mode: mode = '' } = node.service
  if (/^(host$|none$|service:|container:)/.test(mode)) return `network_mode is ${mode}`
  if (replicasOf(node.service) > 1) return 'the service has replicas'
  if (hasOnlySecuredListeners(node)) {
    return "it needs a PLAINTEXT listener. For TLS or SASL, run 'samsa console' with its address and --command-config FILE"
  }
  const quorum =
    node.get('controller.quorum.voters') ?? node.get('controller.quorum.bootstrap.servers')
  return node.keepsCommand && quorum?.includes(',')
    ? 'a cluster node needs --console-port, and the service has its own command'
    : undefined
}

/** Returns false if the service's variables do not show the protocol of every client listener. */
function hasOnlySecuredListeners(node: Replacement): boolean {
  const entriesOf = (text = '') =>
    listOf(text.toUpperCase()).map((entry) => entry.split(':').map((part) => part.trim()))
  const controllers = entriesOf(node.get('controller.listener.names')).flat()
  const map = entriesOf(node.get('listener.security.protocol.map'))
  const protocols = entriesOf(node.get('listeners') ?? node.get('advertised.listeners'))
    .filter(([name]) => !controllers.includes(name!))
    .map(([name]) => map.find(([mapped]) => mapped === name)?.[1] ?? name!)
  const isSecured = (one: string) => one !== 'PLAINTEXT' && SECURITY_PROTOCOLS.includes(one)
  return protocols.length > 0 && protocols.every(isSecured)
}

async function takeFreePort(network: Network, ports: number[]): Promise<number | undefined> {
  for (let port = ports.shift(); port !== undefined; port = ports.shift()) {
    try {
      await (await network.listen({ host: '127.0.0.1', port }, () => undefined)).close()
      return port
    } catch (error) {
      if (codeOf(error) === '') throw error
    }
  }
  return undefined
}
