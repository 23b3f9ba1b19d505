// Implements zookeeper-server-start, which runs a controller-only node in ZooKeeper's place.
import path from 'node:path'
import { parseProperties } from '../../../base/properties.ts'
import { kindOf } from '../../../base/failure-kind.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { backslashWarnings } from '../../config/backslashes.ts'
import { STAND_IN_NODE_ID, standInValues, ZOOKEEPER_PORT } from '../../config/kafka-layout.ts'
import { portNumber } from '../../config/port-number.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { bracketIpv6 } from '../shared/hints.ts'
import { notice } from '../shared/notice.ts'

/** Returns the context and the `samsa` command that run the node. Throws StartFailure. */
export function standInCommand(context: CommandContext, [file, ...rest]: readonly string[]) {
  if (file === undefined) throw usageFailure('Missing argument: expected zookeeper.properties.')
  const content = readText(context, file)
  for (const warning of backslashWarnings({ name: file, text: content }))
    context.log(notice(warning))
  const entries = parseProperties(content)
  const get = (key: string) => entries.findLast(({ name }) => name === key)?.value.trim()
  const dataDir = get('dataDir')
  if (!dataDir) throw usageFailure(`${file} does not set dataDir.`)
  const port = portNumber('clientPort', get('clientPort') ?? String(ZOOKEEPER_PORT))
  const address = `${bracketIpv6(get('clientPortAddress') || 'localhost')}:${port}`
  const settings = {
    ...standInValues('controller', address),
    'node.id': STAND_IN_NODE_ID,
    listeners: `ZOOKEEPER://${address}`,
    'samsa.kafka.layout': 3,
    // Later levels differ from ZooKeeper mode: they keep the partitions of an emptied directory
    // offline (KIP-858), and override a broker's min.insync.replicas (KIP-966).
    'samsa.release.version': '3.6',
  }
  const text =
    `Starting a KRaft controller on ${address} in place of ZooKeeper. It has no authentication, ` +
    'forms no ensemble, and does not serve ZooKeeper clients.'
  context.log(notice(text))
  const set = Object.entries(settings).map(([key, value]) => `--set=${key}=${value}`)
  // dataDir may hold other files, such as myid.
  const words = ['start', `--data-dir=${path.join(dataDir, 'controller')}`, ...set, ...rest]
  // KAFKA_ variables and server.log are meant for the brokers.
  return [{ ...context, environment: {} }, words] as const
}

/** Rethrows the error, in ZooKeeper's terms if the data directory is locked. */
export function explainSecondStart(error: unknown): never {
  if (kindOf(error)?.name !== 'directory-in-use') throw error
  throw new StartFailure(
    'The controller that replaces ZooKeeper already runs with this dataDir.\n' +
      'Continue with kafka-server-start, or run zookeeper-server-stop first.',
  )
}
