// Sets the configuration that the old Kafka image implied: its release, and its default listeners.
import { findImage, likeOf } from '../../docker-api/images.ts'
import { commandLineOf } from './project.ts'
import type { Replacement } from './replacement.ts'

export function applyImageSettings(node: Replacement): void {
  followRelease(node)
  convertHostAndPort(node)
  if (!node.keepsCommand) warnOfUnreadProperties(node)
  if (node.family === 'confluent-local') applyConfluentLocal(node)
  if (!node.keepsCommand && !/^(start|start-kafka\.sh|)$/.test(commandLineOf(node.service))) {
    node.warnings.push('Its command is replaced, so only its variables configure the broker.')
  }
  if (node.get('advertised.listeners')?.includes('_{') || usesHostnameCommand(node)) {
    node.warnings.push(
      'Samsa does not run HOSTNAME_COMMAND or PORT_COMMAND. Put the addresses in ' +
        'KAFKA_ADVERTISED_LISTENERS.',
    )
  }
}

function warnOfUnreadProperties({ service, warnings }: Replacement): void {
  for (const { target } of service.volumes ?? []) {
    const isRead = /^\/(mnt\/shared|bitnami\/kafka)\/config\//.test(target)
    if (isRead || !target.endsWith('/server.properties')) continue
    warnings.push(`Samsa does not read ${target}. Mount it in /mnt/shared/config.`)
  }
}

function usesHostnameCommand(node: Replacement): boolean {
  return !node.get('advertised.listeners') && !!node.service.environment?.['HOSTNAME_COMMAND']
}

function followRelease(node: Replacement): void {
  const { family, service } = node
  // Debezium's tags are its own versions, and an unknown image can follow any scheme.
  if (family === 'debezium' || family === 'other' || node.get('samsa.like')) return
  const tag = /:([^/:]+)$/.exec(service.image!.split('@')[0]!)?.[1] ?? ''
  // wurstmeister's tags start with the Scala version, as in 2.13-2.8.1.
  const release = family === 'wurstmeister' ? tag.replace(/^2\.1\d-/, '') : tag
  const scheme = family.startsWith('confluent') ? 'confluentinc/cp-kafka' : 'apache/kafka'
  const limit = likeOf(findImage(`${scheme}:${release}`, [])!)
  if (limit === undefined) return
  node.environment['SAMSA_LIKE'] = limit.like
  if (!limit.isTooOld) return
  node.warnings.push(
    `The image is older than Apache Kafka ${limit.like}, the oldest release that Samsa can follow.`,
  )
}

/** Converts the keys that Apache Kafka 3.0 removed in favor of listeners. */
function convertHostAndPort(node: Replacement): void {
  const host =
    node.get('advertised.host.name') ?? node.service.environment?.['ADVERTISED_HOST_NAME']
  if (!host || node.get('advertised.listeners') || node.get('listeners')) return
  const port = node.get('port') ?? '9092'
  node.set('listeners', `PLAINTEXT://:${port}`)
  node.set('advertised.listeners', `PLAINTEXT://${host}:${node.get('advertised.port') ?? port}`)
}

/** This image includes a REST proxy, and predefines the listeners CONTROLLER and PLAINTEXT_HOST. */
function applyConfluentLocal(node: Replacement): void {
  if (node.role === 'broker') node.startOptions.push('--rest-port=8082')
  const listeners = node.get('listeners') ?? node.get('advertised.listeners')
  if (listeners === undefined) return
  node.setDefault(
    'listener.security.protocol.map',
    'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT',
  )
  if (listeners.includes('CONTROLLER:')) node.setDefault('controller.listener.names', 'CONTROLLER')
}
