// Rejects, at startup, valid Kafka settings that Samsa does not support, and roles that conflict
// with the listeners or voters. Failing to start is safer than silently ignoring an authorizer or
// the node's role in the quorum.
import { refuseForeignClasses } from './foreign-classes.ts'
import type { BrokerConfig } from './load.ts'
import { usageFailure } from './start-failure.ts'

const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
/**
 * Apache Kafka's ZooKeeper-era authorizers. They apply the same rules as StandardAuthorizer, and
 * Compose files still use them.
 */
const OLD_AUTHORIZERS = [
  'kafka.security.authorizer.AclAuthorizer',
  'kafka.security.auth.SimpleAclAuthorizer',
]

/** Throws StartFailure for the first setting that cannot be honoured. */
export function refuseUnsupported(config: BrokerConfig): void {
  refuseForeignClasses(config)
  const authorizer = config.get('authorizer.class.name')
  if (!['', STANDARD_AUTHORIZER, ...OLD_AUTHORIZERS].includes(authorizer)) {
    throw usageFailure(
      `authorizer.class.name is ${authorizer}, a Java class that would decide who may do what: Samsa ` +
        `knows ${STANDARD_AUTHORIZER} only.`,
    )
  }
  const stray = superUsers(config).find((user) => !user.includes(':'))
  if (stray !== undefined) {
    throw usageFailure(
      `super.users names '${stray}' without its type: write User:${stray}, and a semicolon between two.`,
    )
  }
  const fault = roleFault(config)
  if (fault !== undefined) throw usageFailure(fault)
}

/** Returns the entries of super.users, each in the form `type:name`. */
export function superUsers(config: BrokerConfig): string[] {
  const users = (config.get('super.users') ?? '').split(';').map((user) => user.trim())
  return users.filter((user) => user !== '')
}

/**
 * Checks that process.roles, the listeners and the voters are consistent, by Apache Kafka's rules.
 * Returns an error message if they are not.
 */
function roleFault(config: BrokerConfig): string | undefined {
  const { nodeId, listeners } = config
  const roles = config.get('process.roles') ?? []
  const voters = config.get('controller.quorum.voters').map((voter) => Number(voter.split('@')[0]))
  const votes = voters.includes(nodeId)
  const ofController = listeners.filter(({ isController }) => isController)
  if (roles.includes('broker') && ofController.length === listeners.length) {
    return 'listeners names no listener that clients may use: add one.'
  }
  if (roles.includes('controller')) {
    if (voters.length > 0 && !votes) {
      return (
        `controller.quorum.voters names ${listed(voters)}, but this is node ${nodeId} and ` +
        'process.roles makes it a controller: add it to the voters, or set process.roles=broker.'
      )
    }
    if ((voters.length > 1 || !roles.includes('broker')) && ofController.length === 0) {
      return (
        'listeners names no listener for the other nodes of the quorum: add CONTROLLER://:9093 ' +
        'there, and controller.listener.names=CONTROLLER.'
      )
    }
    if (!roles.includes('broker') && ofController.length < listeners.length) {
      return (
        'process.roles is controller, so clients connect to other nodes: leave only the listeners ' +
        'of controller.listener.names in `listeners`.'
      )
    }
    return undefined
  }
  if (votes) {
    return (
      `controller.quorum.voters names this node (${nodeId}), but process.roles is broker: set ` +
      'process.roles=broker,controller, or take it out of the voters.'
    )
  }
  if (ofController.length > 0) {
    return (
      `process.roles is broker, but ${ofController[0]!.name} in \`listeners\` is a listener of ` +
      'controllers: take it out.'
    )
  }
  if (voters.length > 0 || config.get('controller.quorum.bootstrap.servers').length > 0) {
    return undefined
  }
  return (
    'process.roles is broker, but no key says where the controllers are: set ' +
    'controller.quorum.bootstrap.servers or controller.quorum.voters, or process.roles=broker,controller.'
  )
}

function listed(ids: readonly number[]): string {
  return ids.length === 1 ? `node ${ids[0]}` : `nodes ${ids.join(', ')}`
}
