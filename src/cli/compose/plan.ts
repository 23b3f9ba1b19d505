// Decides what changes in a project, and what the user must know about the other services.
import { wrapText } from '../../../base/wrap.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { followAuthentication } from './caller-authentication.ts'
import { formClusters } from './clusters.ts'
import { needsOf } from './command-needs.ts'
import { ContainerFiles, type Host } from './container-files.ts'
import { familyOf } from './families.ts'
import { applyImageSettings } from './image-settings.ts'
import { warnOfMountedData } from './old-data.ts'
import { commandOf, isEnabled, type Project, replicasOf, type Service } from './project.ts'
import { findServers, type Selection } from './recognize.ts'
import { adminApiWarning, applyRedpandaFlags, checkRedpandaJobs } from './redpanda.ts'
import { Replacement } from './replacement.ts'
import { storedDataWarnings, type StoredNodes } from './stored-data.ts'
import { separateData } from './volumes.ts'
import { setBootstrapServers, zooKeeperWarning } from './zookeeper-clients.ts'

export interface Plan {
  readonly replacements: readonly Replacement[]
  readonly clusters: readonly (readonly string[])[]
  /** The services that have a Kafka image and keep it, such as jobs, and those of --keep. */
  readonly kept: readonly string[]
  /** Warnings about services that are not replaced. */
  readonly warnings: readonly Warning[]
}

export interface Warning {
  /** Null if the warning is about the whole project. */
  readonly service: string | null
  readonly message: string
}

/** Throws StartFailure if there is nothing to replace. `generated` lists Samsa's existing files. */
export function planOverride(
  host: Host,
  project: Project,
  selection: Selection,
  { generated, stored }: { generated: readonly string[]; stored: StoredNodes },
): Plan {
  const servers = findServers(project, selection)
  const replacements = [...servers].map(
    ([service, family]) => new Replacement(host, service, family),
  )
  if (replacements.length === 0) throw noKafka(project, selection, generated)
  const nodes = replacements.filter(({ isNode }) => isNode)
  const volumeNames = new Set(project.volumeNames)
  for (const node of nodes) {
    const earlier = stored.get(node.name)?.dataVolume
    if (earlier === undefined || volumeNames.has(earlier) || replicasOf(node.service) > 1) continue
    node.dataVolume = earlier
    volumeNames.add(earlier)
  }
  for (const node of nodes) {
    separateData(host.fs, node, volumeNames)
    if (node.family.usesRpk) {
      applyRedpandaFlags(node, host.fs)
      checkRedpandaJobs(node, project.services)
    } else applyImageSettings(node, host)
    if (replicasOf(node.service) > 1) {
      // With ZooKeeper, the replicas have been one cluster.
      const problems = node.get('zookeeper.connect') ? node.errors : node.warnings
      problems.push(
        "Each replica is a separate cluster, and loses its data at 'down'. For one cluster, " +
          'declare a service for each broker.',
      )
    }
  }
  for (const client of replacements.filter(({ isNode }) => !isNode)) {
    // The image would otherwise guess its role from variables, which services may share.
    client.environment['ROLE_OF_SAMSA'] = client.role
    setBootstrapServers(project, client, nodes)
    followAuthentication(client)
  }
  for (const { warnings } of replacements.filter(({ service }) => service.build)) {
    warnings.push(
      'Its Dockerfile is not used, so the files and variables that it adds are missing.',
    )
  }
  warnOfMountedData(project, nodes)
  const others = project.services.filter((service) => !servers.has(service))
  const warnings: Warning[] = others.flatMap((service) => {
    const messages = [
      warningFor(host, project, service, nodes),
      buildWarningFor(service, replacements),
    ]
    return messages.flatMap((message) => (message ? [{ service: service.name, message }] : []))
  })
  if (nodes.length === 0) warnings.push({ service: null, message: 'Found no broker to replace.' })
  const kept = others.filter(({ name, image }) => familyOf(image) ?? selection.keep.includes(name))
  const clusters = formClusters(project, nodes, stored)
  for (const message of storedDataWarnings(project, nodes, stored))
    warnings.push({ service: null, message })
  return {
    replacements,
    clusters,
    kept: kept.map(({ name }) => name),
    warnings,
  }
}

/** Warns if every replaced service is in a profile that is not enabled. */
export function profileWarnings({ replacements }: Plan, enabled: readonly string[]): string[] {
  if (replacements.some(({ service }) => isEnabled(service, enabled))) return []
  const [profile] = replacements[0]!.service.profiles!
  return [`Samsa starts only if its profile is enabled, as with '--profile ${profile}'.`]
}

function buildWarningFor(
  { image, build }: Service,
  replacements: readonly Replacement[],
): string | undefined {
  const builder = replacements.find(({ service }) => service.build && service.image === image)
  if (build || builder === undefined) return undefined
  return (
    `${builder.name} no longer builds the image ${image}. Build it without Samsa's override ` +
    'first, or Compose tries to pull it.'
  )
}

function warningFor(
  host: Host,
  project: Project,
  service: Service,
  nodes: readonly Replacement[],
): string | undefined {
  const { volumes = [], environment: variables = {}, working_dir: workingDirectory = '/' } = service
  const container = { files: new ContainerFiles(host, volumes), variables, workingDirectory }
  const warning = zooKeeperWarning(
    project,
    service,
    needsOf(container, commandOf(service)).text,
    nodes,
  )
  if (warning !== undefined || !nodes.some(({ family }) => family.usesRpk)) return warning
  return adminApiWarning(service, familyOf(service.image)?.usesRpk ?? false)
}

function noKafka(
  { services }: Project,
  { keep }: Selection,
  generated: readonly string[],
): StartFailure {
  const names = services.map(({ name }) => name).join(', ') || 'none'
  const lines = [
    'Found no Kafka broker, schema registry or REST proxy to replace.',
    ...wrapText(`The project's services: ${names}.`),
    ...(keep.length > 0 ? wrapText(`--keep excludes ${keep.join(', ')}.`) : []),
    'If Kafka is in another file or profile, name it with -f or --profile.',
    'If one of these services is a broker, name it with --replace.',
    'docs/reference/compose.md lists the images that Samsa replaces.',
  ]
  if (generated.length > 0) {
    const stale =
      "Samsa's override from an earlier run still defines the services that it replaced."
    lines.push('', wrapText(`${stale} Delete ${generated.join(' and ')}.`).join('\n'))
  }
  return new StartFailure(lines.join('\n'), EXIT_FAILURE)
}
