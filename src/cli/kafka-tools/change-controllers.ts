// Implements kafka-metadata-quorum add-controller and remove-controller, which change the voters of
// the metadata quorum. A new controller's id and listeners are read from its own server.properties.
import { parseUuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { readMetaProperties } from '../../../storage/directory/identity.ts'
import { directoryOfEntry } from '../../config/directory-list.ts'
import { parseProperties } from '../../../base/properties.ts'
import type { VoterEndpoint } from '../../broker/raft/control-records.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { addRaftVoter, removeRaftVoter } from '../../client/admin/quorum.ts'
import type { AdminResult } from '../../client/admin/requests.ts'
import { javaError } from './java-error.ts'
import { ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { withToolClient } from './tool-client.ts'

const TIMEOUT_MS = 60_000
const NOT_A_CONTROLLER = 'Is this a valid controller configuration file?'

export async function addController(
  context: CommandContext,
  options: ToolOptions,
  servers: string,
): Promise<number> {
  const file = options.one('command-config')
  if (file === undefined) {
    throw new ToolFailure(
      'You must supply the configuration file of the controller you are adding when using ' +
        'add-controller.',
    )
  }
  const entries = parseProperties(readText(context, file)).map(
    ({ name, value }) => [name, value] as const,
  )
  const config = new Map(entries)
  const voterId = controllerId(config)
  const voterDirectoryId = directoryId(context, config)
  const listeners = controllerListeners(config)
  if (!options.has('dry-run')) {
    const voter = { voterId, voterDirectoryId, listeners, timeoutMs: TIMEOUT_MS }
    await withToolClient(context, servers, async (client) =>
      checkResponse(await addRaftVoter(client, voter)),
    )
  }
  const places = listeners.map(({ name, host, port }) => {
    return `${name}://${host.includes(':') ? `[${host}]` : host}:${port}`
  })
  const done = options.has('dry-run') ? 'DRY RUN of adding' : 'Added'
  const where = `with directory id ${voterDirectoryId} and endpoints: ${places.join(', ')}`
  context.out(`${done} controller ${voterId} ${where}\n`)
  return 0
}

export async function removeController(
  context: CommandContext,
  options: ToolOptions,
  servers: string,
): Promise<number> {
  const voterId = options.number('controller-id')
  const directory = options.one('controller-directory-id')
  if (voterId === undefined) throw new ToolFailure('argument --controller-id/-i is required')
  if (directory === undefined) {
    throw new ToolFailure('argument --controller-directory-id/-d is required')
  }
  if (voterId < 0) throw new ToolFailure(`Invalid negative --controller-id: ${voterId}`)
  const voterDirectoryId = parseUuid(directory)
  if (voterDirectoryId === undefined) {
    throw new ToolFailure(
      `Failed to parse --controller-directory-id: '${directory}' is not a valid UUID`,
    )
  }
  if (!options.has('dry-run')) {
    await withToolClient(context, servers, async (client) =>
      checkResponse(await removeRaftVoter(client, voterId, voterDirectoryId)),
    )
  }
  const done = options.has('dry-run') ? 'DRY RUN of removing ' : 'Removed '
  context.out(`${done} KRaft controller ${voterId} with directory id ${voterDirectoryId}\n`)
  return 0
}

function checkResponse(response: AdminResult): void {
  if (response.errorCode === errors.NONE) return
  throw new ToolError(javaError(response.errorCode, response.errorMessage))
}

type Config = ReadonlyMap<string, string>

function controllerId(config: Config): number {
  const text = config.get('node.id')
  const where = 'in configuration file. '
  if (text === undefined) throw new ToolFailure(`node.id not found ${where}${NOT_A_CONTROLLER}`)
  const id = Number(text)
  if (!Number.isSafeInteger(id) || id < 0) {
    throw new ToolFailure(`node.id was negative ${where}${NOT_A_CONTROLLER}`)
  }
  if (config.get('process.roles')?.includes('controller') === true) return id
  throw new ToolFailure(`process.roles did not contain 'controller' ${where}${NOT_A_CONTROLLER}`)
}

function directoryId({ fs }: CommandContext, config: Config): string {
  const logDirectories = config.get('log.dirs')?.trim().split(',').map(directoryOfEntry)
  const directory = config.get('metadata.log.dir') ?? logDirectories?.[0]
  if (directory === undefined) {
    throw new ToolFailure(`Neither metadata.log.dir nor log.dirs were found. ${NOT_A_CONTROLLER}`)
  }
  const found = readMetaProperties(fs, directory)
  if (found === undefined || found === 'garbled') {
    throw new ToolFailure(`Unable to read meta.properties from ${directory}`)
  }
  if (found.directoryId !== undefined) return found.directoryId
  throw new ToolFailure(`No directory id found in ${directory}`)
}

function controllerListeners(config: Config): VoterEndpoint[] {
  const known = new Map<string, VoterEndpoint>()
  for (const key of ['listeners', 'advertised.listeners']) {
    for (const text of (config.get(key) ?? '').split(',')) {
      const match = /^\s*([^:]+):\/\/(.*):(\d+)\s*$/.exec(text)
      if (match === null) continue
      const name = match[1]!.toUpperCase()
      const host = match[2]!.replace(/^\[(.*)\]$/, '$1')
      known.set(name, { name, host: host === '' ? 'localhost' : host, port: Number(match[3]) })
    }
  }
  const names = config.get('controller.listener.names')
  if (names === undefined) {
    throw new ToolFailure(`controller.listener.names was not found. ${NOT_A_CONTROLLER}`)
  }
  return names.split(',').map((entry) => {
    const name = entry.trim().toUpperCase()
    const listener = known.get(name)
    if (listener !== undefined) return listener
    throw new ToolFailure(`Cannot find information about controller listener name: ${name}`)
  })
}
