// Rejects, at startup, valid Kafka settings that Samsa does not support, and roles that conflict
// with the listeners or voters. Failing to start is safer than silently ignoring an authorizer or
// the node's role in the quorum.
import { rejectCustomClasses } from './custom-classes.ts'
import type { BrokerConfig } from './load.ts'
import { placeholderProblem } from './placeholder.ts'
import { usageFailure } from '../../base/start-failure.ts'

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
export function rejectUnsupported(config: BrokerConfig): void {
  rejectCustomClasses(config)
  rejectPlaceholders(config)
  const authorizer = config.get('authorizer.class.name')
  if (!['', STANDARD_AUTHORIZER, ...OLD_AUTHORIZERS].includes(authorizer)) {
    throw usageFailure(
      `authorizer.class.name is set to ${authorizer}, a custom Java authorizer that Samsa ` +
        `cannot run. Use ${STANDARD_AUTHORIZER} instead.`,
    )
  }
  const untyped = superUsers(config).find((user) => !user.includes(':'))
  if (untyped !== undefined) {
    throw usageFailure(
      `Entry '${untyped}' in super.users has no principal type. Write User:${untyped}, and ` +
        'separate entries with semicolons.',
    )
  }
  const error = validateRoles(config)
  if (error !== undefined) throw usageFailure(error)
}

/** JAAS passwords are checked when they are used, and a keystore rejects a wrong password. */
function rejectPlaceholders(config: BrokerConfig): void {
  const hasSasl = config.listeners.some(({ protocol }) => protocol.startsWith('SASL'))
  for (const name of ['samsa.token', ...(hasSasl ? ['delegation.token.secret.key'] : [])]) {
    const problem = placeholderProblem(config.explicit.get(name) ?? '', name)
    if (problem !== undefined) throw usageFailure(problem)
  }
}

/** Returns the non-empty entries of super.users. Their form (`type:name`) is not checked here. */
export function superUsers(config: BrokerConfig): string[] {
  const users = (config.get('super.users') ?? '').split(';').map((user) => user.trim())
  return users.filter((user) => user !== '')
}

/**
 * Checks that process.roles, the listeners and the voters are consistent, by Apache Kafka's rules.
 * Returns an error message if they are not.
 */
function validateRoles(config: BrokerConfig): string | undefined {
  const { nodeId, listeners } = config
  const roles = config.get('process.roles') ?? []
  const voters = config.get('controller.quorum.voters').map((voter) => Number(voter.split('@')[0]))
  const isVoter = voters.includes(nodeId)
  const controllerListeners = listeners.filter(({ isController }) => isController)
  if (roles.includes('broker') && controllerListeners.length === listeners.length) {
    return (
      'This node is a broker, but `listeners` contains only controller listeners. Add a ' +
      'listener for clients.'
    )
  }
  if (roles.includes('controller')) {
    if (voters.length > 0 && !isVoter) {
      return (
        `process.roles makes node ${nodeId} a controller, but controller.quorum.voters ` +
        `lists only ${formatNodeIds(voters)}. Add this node to the voters, or set ` +
        'process.roles=broker.'
      )
    }
    if ((voters.length > 1 || !roles.includes('broker')) && controllerListeners.length === 0) {
      return (
        'This node is a controller, but it has no controller listener for other nodes. Add ' +
        'CONTROLLER://:9093 to `listeners`, and set controller.listener.names=CONTROLLER.'
      )
    }
    if (!roles.includes('broker') && controllerListeners.length < listeners.length) {
      return (
        'A node with process.roles=controller does not serve clients. Remove every entry ' +
        'from `listeners` that is not in controller.listener.names.'
      )
    }
    return undefined
  }
  if (isVoter) {
    return (
      `controller.quorum.voters includes this node (${nodeId}), but process.roles is ` +
      'broker. Set process.roles=broker,controller, or remove this node from the voters.'
    )
  }
  if (controllerListeners.length > 0) {
    return (
      'process.roles is broker, but `listeners` contains the controller listener ' +
      `${controllerListeners[0]!.name}. Remove it from \`listeners\`.`
    )
  }
  if (voters.length > 0 || config.get('controller.quorum.bootstrap.servers').length > 0) {
    return undefined
  }
  return (
    'process.roles is broker, but no controllers are configured. Set ' +
    'controller.quorum.bootstrap.servers or controller.quorum.voters, or set ' +
    'process.roles=broker,controller.'
  )
}

function formatNodeIds(ids: readonly number[]): string {
  return ids.length === 1 ? `node ${ids[0]}` : `nodes ${ids.join(', ')}`
}
