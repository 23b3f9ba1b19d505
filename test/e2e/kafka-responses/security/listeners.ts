// Configures a cluster with StandardAuthorizer, a PLAINTEXT listener and a SASL/PLAIN listener.
// Apache Kafka's broker authenticates to its own controller, so that ANONYMOUS does not have to be
// a super user.
import { BROKER, NAMED_USERS, passwordOf, SUPER_USER, USERS_BY_RIGHT } from './users.ts'

export interface Listeners {
  readonly plain: number
  readonly login: number
  readonly controller: number
}

const HOST = '127.0.0.1'
const LOGIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule'

/** Allows all users to access resources that have no ACLs. */
export const UNLISTED = { 'allow.everyone.if.no.acl.found': 'true' }

/** Returns the settings that Samsa and Apache Kafka share. */
export function securedKeys({ plain, login }: Listeners): Record<string, string> {
  const listeners = `PLAINTEXT://${HOST}:${plain},LOGIN://${HOST}:${login}`
  return {
    listeners,
    'advertised.listeners': listeners,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.login.plain.sasl.jaas.config': jaas(),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': `User:${SUPER_USER};User:${BROKER}`,
    'delegation.token.secret.key': 'shared by both brokers',
  }
}

/**
 * Returns the additional settings for Apache Kafka: a controller listener, and the credentials with
 * which the broker authenticates to it.
 */
export function securedQuorum(listeners: Listeners): Record<string, string> {
  const address = `${HOST}:${listeners.controller}`
  const { listeners: forClients, 'listener.security.protocol.map': protocols } =
    securedKeys(listeners)
  return {
    listeners: `${forClients},CONTROLLER://${address}`,
    'listener.security.protocol.map': `${protocols},CONTROLLER:SASL_PLAINTEXT`,
    'controller.quorum.voters': `1@${address}`,
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.controller.plain.sasl.jaas.config': jaas(),
    'inter.broker.listener.name': 'LOGIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  }
}

function jaas(): string {
  const users = [SUPER_USER, BROKER, ...NAMED_USERS, ...USERS_BY_RIGHT]
  const known = users.map((user) => `user_${user}="${passwordOf(user)}"`).join(' ')
  const own = `username="${BROKER}" password="${passwordOf(BROKER)}"`
  return `${LOGIN_MODULE} required ${own} ${known};`
}
