// Gives the brokers of `samsa run` the settings, the seed and the services of samsa.yaml. Their
// ports and directories stay their own, so that a run never meets the project's broker.
import { brokerKey } from '../../config/keys/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { declaredFolder } from '../../project/folder.ts'
import type { TestBrokerFlags } from '../shared/test-broker-options.ts'

/** `samsa run` chooses the listeners, the node IDs and the log itself. */
const OWN_KEYS = [
  'advertised.listeners',
  'broker.id',
  'controller.listener.names',
  'inter.broker.listener.name',
  'listener.security.protocol.map',
  'listeners',
  'node.id',
  'samsa.log.format',
  'samsa.log.level',
  'security.inter.broker.protocol',
]

/** Returns the flags with the file's values, over which they win. Rejects with StartFailure. */
export async function withProjectFlags<Flags extends TestBrokerFlags>(
  context: CommandContext,
  flags: Flags,
): Promise<Flags> {
  const folder = declaredFolder(context)
  if (folder === undefined) return flags
  const { readProjectFile } = await import('../../project/file.ts')
  const { options, settings } = await readProjectFile(context, folder)
  const isInEnvironment = (name: string): boolean =>
    name === 'samsa.shortcuts' && Boolean(context.environment['SAMSA_SHORTCUTS'])
  // This leaves out the keys of one listener, and unknown ones from `override`.
  const set = settings
    .filter(({ name }) => brokerKey(name) !== undefined)
    .filter(({ name }) => !OWN_KEYS.includes(name) && !isInEnvironment(name))
    .map(({ name, value }) => `${name}=${value}`)
  return {
    ...flags,
    set: [...set, ...flags.set],
    seed: flags.seed ?? options.seed,
    'schema-registry': flags['schema-registry'] || options['schema-registry-port'] !== undefined,
    mqtt: flags.mqtt || options['mqtt-port'] !== undefined,
    route: flags.route.length > 0 ? flags.route : (options.route ?? []),
    routes: flags.routes ?? options.routes,
  }
}
