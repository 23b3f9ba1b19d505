// Warns about a configuration that works only on Samsa. Above all, the parts of one Samsa node call
// each other directly, whereas Apache Kafka connects to itself, and needs permission to do so.
import {
  controllerListener,
  interBrokerListener,
  needsSecurity,
} from '../../config/inter-broker.ts'
import {
  interBrokerProblem,
  isWrittenForKafka,
  unverifiedClaims,
} from '../../config/kafka-problems.ts'
import { CLUSTER_NAME } from '../controller/authorizer.ts'
import type { Node } from '../handlers/dispatch/node.ts'
import type { BrokerEnvironment } from './environment.ts'

type Security = Awaited<ReturnType<NonNullable<BrokerEnvironment['security']>>>

const NO_START = 'Apache Kafka would not start with this configuration'
const NO_TRANSACTIONS =
  'Apache Kafka could not replicate or commit transactions with this configuration'

export async function warnIfKafkaWouldFail(env: BrokerEnvironment, node: Node): Promise<void> {
  const security = needsSecurity(env.config) ? await env.security?.() : undefined
  try {
    for (const warning of new Set(kafkaWarnings(env, node, security))) env.log.warn(warning)
  } catch (error) {
    // For example, no mapping rule may match the node's own certificate. Samsa still starts.
    env.log.warn(`Apache Kafka may not start with this configuration: ${String(error)}`)
  }
}

function* kafkaWarnings(
  env: BrokerEnvironment,
  node: Node,
  security: Security | undefined,
): Iterable<string> {
  const { config } = env
  const isForKafka = isWrittenForKafka(config)
  const misnamed = interBrokerProblem(config)
  if (misnamed !== undefined) yield `${NO_START}: ${misnamed}`
  if (isForKafka && !config.get('samsa.like')) yield* unverifiedClaims(config.explicit)
  for (const listener of config.listeners) {
    const { name, isController } = listener
    const checked = security?.checkedListener(env, node, listener)
    for (const problem of checked ? security!.listenerProblems(checked) : [])
      yield `${NO_START}: ${problem}`
    const own = isController ? controllerListener(config) : interBrokerListener(config)
    if (!isForKafka || name !== own) continue
    const key = `sasl.mechanism.${isController ? 'controller' : 'inter.broker'}.protocol` as const
    const { user, problem, isStatic } = checked ? security!.ownLogin(checked, key) : ANONYMOUS
    const why = problem ?? permissionProblem(node, user)
    if (why === undefined) continue
    const consequence = isController || isStatic ? NO_START : NO_TRANSACTIONS
    yield `${consequence}: it connects to its own listener ${name}, but ${why}`
  }
}

const ANONYMOUS: ReturnType<Security['ownLogin']> = { user: 'ANONYMOUS' }

function permissionProblem(
  { authorizer, metadata }: Node,
  name: string | undefined,
): string | undefined {
  if (name === undefined || !authorizer) return undefined
  // The address from which Apache Kafka would connect is unknown, so an ACL for any host counts.
  const hosts = new Set(Array.from(metadata.image().acls.values(), ({ host }) => host))
  const isAllowed = (host: string): boolean =>
    authorizer
      .permissionsOf({ type: 'User', name }, host)
      .isAuthorized('CLUSTER_ACTION', 'CLUSTER', CLUSTER_NAME)
  return ['127.0.0.1', ...hosts].some(isAllowed)
    ? undefined
    : `User:${name} is not in super.users (separate users with ';')`
}
