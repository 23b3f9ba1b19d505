// Decides which brokers of a project belong to one cluster, and which of them vote in its quorum.
import { listOf, type Project, replicasOf, type Service, serviceNameOf } from './project.ts'
import { flagValues } from './redpanda.ts'
import type { Replacement } from './replacement.ts'

/** Puts each node into one group. A node that joins no other is a group of its own. */
export function groupBrokers(project: Project, nodes: readonly Replacement[]): Replacement[][] {
  return linkedGroups(project, nodes).flatMap(splitByProfile)
}

/** Groups the nodes that share a key, directly or through other nodes. */
function linkedGroups(project: Project, nodes: readonly Replacement[]): Replacement[][] {
  const keys = new Map(nodes.map((node) => [node, clusterKeys(project, node)]))
  let groups: Replacement[][] = []
  for (const [node, ownKeys] of keys) {
    const sharesKey = (other: Replacement) => keys.get(other)!.some((key) => ownKeys.includes(key))
    const linked = groups.filter((group) => group.some(sharesKey))
    const unlinked = groups.filter((group) => !linked.includes(group))
    groups = [...unlinked, [...linked.flat(), node]]
  }
  return groups
}

/** Brokers with a key in common belong to one cluster. */
function clusterKeys(project: Project, node: Replacement): string[] {
  const { service } = node
  // Each replica of a service is a separate cluster.
  if (replicasOf(service) !== 1) return []
  const alreadyUsesKRaft = node.get('controller.quorum.voters') || node.get('process.roles')
  if (alreadyUsesKRaft) return []
  if (node.family.usesRpk) {
    const seeds = flagValues(service, 'seeds').map((seed) => seed.split(':')[0]!)
    return [node.name, ...seeds.map((host) => serviceNameOf(project, host))]
  }
  const connect = node.get('zookeeper.connect') ?? service.environment?.['ZOOKEEPER_CONNECT'] ?? ''
  return zooKeeperKeys(project, service, connect)
}

/** Returns a key for each server in a value of zookeeper.connect, however its host is spelled. */
export function zooKeeperKeys(project: Project, service: Service, connect: string): string[] {
  const [servers, ...chroot] = connect.split('/')
  return listOf(servers).map((server) => {
    const [host = '', port = '2181'] = server.split(':')
    const isLocal = host === 'localhost' || host === '127.0.0.1'
    return `${isLocal ? hostOf(service) : serviceNameOf(project, host)}:${port}/${chroot.join('/')}`
  })
}

/** Returns the host name under which the other brokers reach a service. */
export function hostOf({ name, network_mode: mode = '' }: Service): string {
  if (mode === 'host') return 'localhost'
  const namespaceOwner = /^(?:service|container):(.+)/.exec(mode)?.[1]
  return namespaceOwner ?? name
}

/** Brokers in unrelated profiles are alternatives, which must not wait for each other. */
function splitByProfile(group: Replacement[]): Replacement[][] {
  if (alwaysRunning(group).length > 0) return [group]
  for (const { warnings } of group)
    warnings.push('Brokers with different profiles form separate clusters.')
  const profilesOf = ({ service }: Replacement) => service.profiles!.toSorted().join()
  const distinct = [...new Set(group.map(profilesOf))]
  return distinct.map((profiles) => group.filter((node) => profilesOf(node) === profiles))
}

/** Returns the members that run whenever any member does. */
export function alwaysRunning(members: readonly Replacement[]): Replacement[] {
  return members.filter((node) =>
    members.every((other) => runsWhenever(node.service, other.service)),
  )
}

/** Whether every profile that starts `other` also starts `service`. */
function runsWhenever({ profiles = [] }: Service, other: Service): boolean {
  if (profiles.length === 0) return true
  return other.profiles !== undefined && other.profiles.every((name) => profiles.includes(name))
}

/** A broker that starts only after another one is healthy cannot vote: the quorum would hang. */
export function votersOf({ services }: Project, members: readonly Replacement[]): Replacement[] {
  const candidates = alwaysRunning(members)
  // `mustBeReady` is true once a dependency on the way has asked for more than a started container.
  const waitsForCandidate = (name: string, mustBeReady: boolean): boolean => {
    if (mustBeReady && candidates.some((node) => node.name === name)) return true
    const dependencies = services.find((service) => service.name === name)?.depends_on ?? {}
    return Object.entries(dependencies).some(([dependency, { condition }]) =>
      waitsForCandidate(dependency, mustBeReady || condition !== 'service_started'),
    )
  }
  return candidates.filter(({ name }) => !waitsForCandidate(name, false))
}
