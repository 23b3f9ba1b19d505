// Sets the configuration that the old Kafka image implied: its release, defaults and listeners.
//
// The override also removes `platform`, and a `user` name other than root. A registry or REST proxy
// that knows only ZooKeeper gets the brokers' addresses. KAFKA_ADVERTISED_HOST_NAME and
// KAFKA_ADVERTISED_PORT become a listener for every image but Redpanda's. An invalid
// KAFKA_CREATE_TOPICS is emptied for the images that ignore it. families.ts has each image's
// defaults.
import { topicsInEnvironment } from '../../addons/seed/topic-option.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { findImage, likeOf } from '../../docker-api/images.ts'
import { ContainerFiles, type Host } from './container-files.ts'
import { partsOf } from './families.ts'
import { SERVER_PROPERTIES } from './image-paths.ts'
import { commandLineOf, listOf } from './project.ts'
import type { Replacement } from './replacement.ts'

const PROTECTING_KEYS = [
  'authorizer.class.name',
  'sasl.enabled.mechanisms',
  'ssl.keystore.location',
]

export function applyImageSettings(node: Replacement, host: Host): void {
  followRelease(node)
  warnOfScramClients(node)
  convertHostAndPort(node)
  applyDefaults(node)
  ignoreVariables(node)
  if (!node.keepsCommand) checkUnreadProperties(node, host)
  if (!node.keepsCommand && !/^(start|start-kafka\.sh|)$/.test(commandLineOf(node.service))) {
    node.warnings.push('Its command is replaced, so only its variables configure the broker.')
    checkUnreadProtection(node, 'its command', commandLineOf(node.service))
  }
  checkComputedSettings(node)
}

function checkUnreadProperties(node: Replacement, host: Host): void {
  const { service, warnings } = node
  const files = new ContainerFiles(host, service.volumes ?? [])
  for (const { target } of service.volumes ?? []) {
    if (SERVER_PROPERTIES.includes(target) || !target.endsWith('/server.properties')) continue
    warnings.push(`Samsa does not read ${target}. Mount it in /mnt/shared/config.`)
    checkUnreadProtection(node, target, (files.text(target) ?? '').replaceAll(/^\s*#.*/gm, ''))
  }
}

/** `text` has settings of the old broker that the new one will not get. */
function checkUnreadProtection(node: Replacement, source: string, text: string): void {
  const lost = PROTECTING_KEYS.filter(
    (key) => new RegExp(`${key}[ \\t]*=[ \\t]*\\S`).test(text) && node.get(key) === undefined,
  )
  if (lost.length === 0) return
  node.exposures.push(
    `Samsa does not read ${source}, which sets ${lost.join(', ')}. Move its settings to the ` +
      "service's environment.",
  )
}

/** Some images compute settings with a shell command, and put the result in place of `_{NAME}`. */
function checkComputedSettings(node: Replacement): void {
  const { variables } = node
  const names = Object.keys(variables).filter((name) =>
    /^(KAFKA_\w+|HOSTNAME|PORT|RACK|(BROKER|NODE)_ID)_COMMAND$/.test(name),
  )
  const isNeeded = ['listeners', 'advertised.listeners'].some((key) =>
    node.get(key)?.includes('_{'),
  )
  if (names.length === 0 && !isNeeded) return
  const messages = isNeeded ? node.errors : node.warnings
  messages.push(
    `Samsa does not run ${names.join(' or ') || 'HOSTNAME_COMMAND'}. Put the result in a ` +
      'variable such as KAFKA_ADVERTISED_LISTENERS.',
  )
}

function followRelease(node: Replacement): void {
  const { releasesOf, tagPrefix = '' } = node.family
  if (releasesOf === undefined || node.get('samsa.like')) return
  const release = partsOf(node.service.image!).tag.replace(tagPrefix, '')
  const limit = likeOf(findImage(`${releasesOf}:${release}`, [])!)
  if (limit === undefined) return
  node.environment['SAMSA_LIKE'] = limit.like
  if (!limit.isTooOld) return
  node.warnings.push(
    `The image is older than Apache Kafka ${limit.like}, the oldest release that Samsa can follow.`,
  )
}

/** Samsa checks the SCRAM nonce whichever release it follows. */
function warnOfScramClients(node: Replacement): void {
  const isOlder = /^3\.[678]$/.test(node.get('samsa.like') ?? '')
  const mechanisms = Object.entries(node.variables).filter(([name]) => /_MECHANISMS?$/.test(name))
  if (!isOlder || !/SCRAM/.test([node.get('sasl.enabled.mechanisms'), ...mechanisms].join())) return
  node.warnings.push(
    'Samsa rejects SCRAM from clients with librdkafka before 2.6.1 (kcat, confluent-kafka), as ' +
      'Apache Kafka does since 3.8.1. Upgrade such clients.',
  )
}

/** Converts the keys that Apache Kafka 3.0 removed in favor of listeners. */
function convertHostAndPort(node: Replacement): void {
  const valueOf = (key: string): string | undefined =>
    node.get(key) ?? node.family.fallbacks?.[key]?.map((name) => node.variables[name]).find(Boolean)
  const host = valueOf('advertised.host.name')
  const port = valueOf('port') ?? '9092'
  const listeners = node.get('listeners') ?? `PLAINTEXT://:${port}`
  if (
    !host ||
    host === '0.0.0.0' ||
    node.get('advertised.listeners') ||
    !/^PLAINTEXT:[^,]*$/.test(listeners)
  )
    return
  const advertisedPort = valueOf('advertised.port') ?? listeners.split(':').at(-1)
  node.setDefault('listeners', listeners)
  node.set('advertised.listeners', `PLAINTEXT://${host}:${advertisedPort}`)
  const mapping = node.service.ports?.find(({ target }) => String(target) === advertisedPort)
  if (valueOf('advertised.port') || !mapping || mapping.published === advertisedPort) return
  node.warnings.push(
    `Samsa advertises port ${advertisedPort}, and does not ask Docker for the published port. ` +
      'Publish a fixed port, and set KAFKA_ADVERTISED_PORT to it.',
  )
}

function applyDefaults(node: Replacement): void {
  const { defaults = {}, startOptions = [], controllerListener, initialControllers } = node.family
  for (const [key, value] of Object.entries(defaults)) node.setDefault(key, value)
  if (node.role === 'broker') for (const option of startOptions) node.startOptions.push(option)
  const controllers = listOf(initialControllers && node.variables[initialControllers])
  if (controllers.length > 0) {
    const voters = controllers.map((entry) => entry.replace(/(:\d+):[^:]*$/, '$1'))
    node.setDefault('controller.quorum.voters', voters.join())
  }
  const names = listOf(node.get('listeners')).map((listener) => listener.split(':')[0])
  if (
    controllerListener &&
    (names.includes(controllerListener) || node.get('process.roles') === 'broker')
  ) {
    node.setDefault('controller.listener.names', controllerListener)
  }
}

function ignoreVariables(node: Replacement): void {
  const names = [...node.ignored]
  try {
    if (!node.family.createsTopics) topicsInEnvironment(node.variables)
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    node.environment['KAFKA_CREATE_TOPICS'] = ''
    names.push('KAFKA_CREATE_TOPICS')
  }
  if (names.length === 0) return
  node.warnings.push(`The old image ignored ${names.join(', ')}, so Samsa does too.`)
}
