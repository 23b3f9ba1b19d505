// Joins brokers that share a ZooKeeper, or Redpanda's seed servers, into one KRaft cluster.
import { listenersFromAdvertised } from '../../config/listener-settings.ts'
import { alwaysRunning, groupBrokers, hostOf, votersOf } from './cluster-members.ts'
import { SINGLE_REPLICAS } from './families.ts'
import { type Project, usesPort } from './project.ts'
import type { Replacement } from './replacement.ts'
import {
  CONTROLLER_LISTENER,
  DEFAULT_ID,
  idOf,
  type StoredNodes,
  voterIdsOf,
} from './stored-data.ts'

export const DEFAULT_LISTENERS = 'PLAINTEXT://:9092'
const FIRST_CONTROLLER_PORT = 29_900
/** The first ID that Apache Kafka generates in ZooKeeper mode. */
const FIRST_GENERATED_ID = 1001
/** The value of broker.id that asks for a generated ID. */
const GENERATE_ID = '-1'
const DEFAULT_PROTOCOLS =
  'PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL'

/** Returns the service names of each cluster that it formed. */
export function formClusters(
  project: Project,
  nodes: readonly Replacement[],
  stored: StoredNodes,
): string[][] {
  const groups = groupBrokers(project, nodes)
  for (const group of groups) assignIds(group, stored)

  const clusters = groups.filter((group) => group.length > 1)
  const ports = controllerPorts(
    project,
    clusters.flatMap((members) => keepEarlierVoters(members, votersOf(project, members), stored)),
  )
  for (const members of clusters) {
    const voters = members
      .filter((node) => ports.has(node))
      .map((node) => `${idOf(node)}@${hostOf(node.service)}:${ports.get(node)}`)
    for (const node of members) joinQuorum(node, voters.join(), ports.get(node))
  }

  for (const node of nodes) fitInternalTopics(node, nodes)
  return clusters.map((members) => members.map(({ name }) => name))
}

/**
 * Sets broker.id for each member of a cluster, and for a single broker that asks for an ID or had
 * one. A broker that has no ID of its own keeps the one that is stored with its data.
 */
function assignIds(group: readonly Replacement[], stored: StoredNodes): void {
  const needsId = (node: Replacement) => (idOf(node) ?? GENERATE_ID) === GENERATE_ID
  const [first] = group
  const keepsDefault = idOf(first!) === undefined && stored.get(first!.name)?.id === undefined
  if (group.length === 1 && (!needsId(first!) || keepsDefault)) return
  for (const node of group.filter((one) => needsId(one) && stored.has(one.name))) {
    const id = stored.get(node.name)!.id ?? DEFAULT_ID
    if (!group.some((other) => idOf(other) === id)) node.set('broker.id', id)
  }
  for (const node of group) node.set('broker.id', needsId(node) ? unusedId(group) : idOf(node)!)
}

function unusedId(group: readonly Replacement[]): string {
  const used = new Set(group.map(idOf))
  let id = FIRST_GENERATED_ID
  while (used.has(String(id))) id++
  return String(id)
}

/** Returns the earlier voters if all can still vote, because stored data accepts no others. */
function keepEarlierVoters(
  members: readonly Replacement[],
  candidates: readonly Replacement[],
  stored: StoredNodes,
): readonly Replacement[] {
  for (const { name } of members) {
    const ids = voterIdsOf(stored.get(name)?.voters)
    const voters = candidates.filter((node) => ids.includes(idOf(node)!))
    if (ids.length > 0 && voters.length === ids.length) return voters
  }
  return candidates
}

/** The ports differ, because the brokers may share a network namespace. */
function controllerPorts(
  project: Project,
  voters: readonly Replacement[],
): Map<Replacement, number> {
  const ports = new Map<Replacement, number>()
  let port = FIRST_CONTROLLER_PORT
  for (const voter of voters) {
    while (usesPort(project, port)) port++
    ports.set(voter, port++)
  }
  return ports
}

/** `port` is that of the node's controller listener, or undefined if the node does not vote. */
function joinQuorum(node: Replacement, voters: string, port: number | undefined): void {
  node.set('process.roles', port === undefined ? 'broker' : 'broker,controller')
  node.set('controller.quorum.voters', voters)
  node.set('controller.listener.names', CONTROLLER_LISTENER)
  setListeners(node, port)
  if (node.service.network_mode === 'bridge') {
    node.warnings.push("The brokers must reach each other by name. Remove 'network_mode: bridge'.")
  }
  authorizeControllers(node)
}

function setListeners(node: Replacement, controllerPort: number | undefined): void {
  const listeners = listenersOf(node)
  const host = node.service.network_mode === 'host' ? 'localhost' : ''
  const controller =
    controllerPort === undefined ? '' : `,${CONTROLLER_LISTENER}://${host}:${controllerPort}`
  node.set('listeners', listeners + controller)

  const advertised = listeners.replaceAll(/\/\/(0\.0\.0\.0)?:/g, `//${hostOf(node.service)}:`)
  node.setDefault('advertised.listeners', advertised)

  const protocols = node.get('listener.security.protocol.map') ?? DEFAULT_PROTOCOLS
  node.set('listener.security.protocol.map', `${protocols},${CONTROLLER_LISTENER}:PLAINTEXT`)
}

function listenersOf(node: Replacement): string {
  const configured = node.get('listeners')
  if (configured !== undefined) return configured
  const advertised = node.get('advertised.listeners') ?? DEFAULT_LISTENERS
  const isOnlyPlaintext = /^PLAINTEXT:[^,]*$/.test(advertised)
  if (isOnlyPlaintext && node.family.listeners !== undefined) return node.family.listeners
  return listenersFromAdvertised(advertised)
}

function authorizeControllers(node: Replacement): void {
  const superUsers = node.get('super.users')?.split(';') ?? []
  if (!node.get('authorizer.class.name') || superUsers.includes('User:ANONYMOUS')) return
  const open = anonymousListeners(node)
  if (open.length > 0) {
    node.exposures.push(
      'Its controllers connect as User:ANONYMOUS, which must be a super user, so ACLs would not ' +
        `restrict the clients of the listener ${open.join(', ')}. Require SASL or client ` +
        'certificates there, or add User:ANONYMOUS to super.users to accept that.',
    )
    return
  }
  node.set('super.users', [...superUsers, 'User:ANONYMOUS'].join(';'))
  node.warnings.push(
    'User:ANONYMOUS is now a super user, because the controllers connect without ' +
      'authentication. Their listener is not published, but other containers can reach it.',
  )
}

/** Returns the names of the client listeners that accept clients without authentication. */
function anonymousListeners(node: Replacement): string[] {
  const partsOf = (key: string): string[][] =>
    node
      .get(key)!
      .split(',')
      .map((entry) =>
        entry
          .toUpperCase()
          .split(':')
          .map((part) => part.trim()),
      )
  const protocols = new Map(
    partsOf('listener.security.protocol.map').map(([name, protocol]) => [name, protocol]),
  )
  return partsOf('listeners')
    .map(([name]) => name!)
    .filter((name) => {
      const protocol = protocols.get(name) ?? name
      if (name === CONTROLLER_LISTENER || protocol.startsWith('SASL')) return false
      const clientAuth =
        node.get(`listener.name.${name.toLowerCase()}.ssl.client.auth`) ??
        node.get('ssl.client.auth')
      return protocol !== 'SSL' || clientAuth?.trim().toLowerCase() !== 'required'
    })
}

/** Apache Kafka's defaults need three brokers. With fewer, groups and transactions would hang. */
function fitInternalTopics(node: Replacement, nodes: readonly Replacement[]): void {
  const voters = node.get('controller.quorum.voters')
  if (voters === undefined) return
  const members = nodes.filter((other) => other.get('controller.quorum.voters') === voters)
  if (members.length < 2) return
  const brokers = alwaysRunning(members).filter(({ role }) => role === 'broker')
  if (brokers.length >= 3) return
  for (const [key, value] of Object.entries(SINGLE_REPLICAS)) node.setDefault(key, value)
}
