// Implements kafka-features, which shows, upgrades and downgrades the feature levels of a cluster,
// and maps releases to feature levels.
import { KAFKA_RELEASE } from '../../../base/kafka-version.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { METADATA_VERSION } from '../../broker/controller/features.ts'
import {
  FEATURE_LEVELS,
  levelAtStart,
  levelOfRelease,
  nameOfLevel,
  NEWEST_KNOWN_LEVEL,
  NEWEST_RELEASED_LEVEL,
} from '../../broker/controller/releases.ts'
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { BOOTSTRAP_OPTIONS } from './bootstrap-options.ts'
import {
  featureDependencies,
  levelOf,
  unknownRelease,
  versionMapping,
} from '../shared/feature-levels.ts'
import { describeFeatures, updateFeatures } from '../../client/admin/features.ts'
import {
  actionOf,
  commandLineError,
  type ToolDeclaration,
  type ToolOptions,
  ToolError,
} from './options.ts'
import { withToolClient } from './tool-client.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const featuresTool = {
  name: 'kafka-features',
  summary:
    "Manage the cluster's feature levels with describe, upgrade, downgrade and disable. Use " +
    'version-mapping to show the levels of a release, and feature-dependencies to show the ' +
    'levels that a feature requires.',
  isStrict: true,
  actions: {
    describe: 'node-id',
    upgrade: 'metadata release-version feature dry-run',
    downgrade: 'metadata release-version feature unsafe dry-run',
    disable: 'feature unsafe dry-run',
    'version-mapping': 'release-version',
    'feature-dependencies': 'feature',
  },
  options: {
    ...BOOTSTRAP_OPTIONS,
    'node-id': ['value', 'With describe, query the node with this id'],
    'release-version': [
      'value',
      `Use the feature levels of this release, such as ${KAFKA_RELEASE}`,
    ],
    feature: [
      'value',
      'Set a feature level as FEATURE=LEVEL. For the disable action, pass only FEATURE ' +
        '(repeatable)',
    ],
    metadata: [
      'value',
      'Set metadata.version to this version, such as 3.9-IV0 (this option is deprecated)',
    ],
    'dry-run': ['flag', 'Validate the change without applying it'],
    unsafe: ['flag', 'Downgrade or disable even if metadata may be lost'],
  },
} as const satisfies ToolDeclaration

export async function features(context: CommandContext, options: ToolOptions): Promise<number> {
  const action = actionOf(featuresTool, options)
  if (action === 'version-mapping' || action === 'feature-dependencies') {
    for (const to of ['server', 'controller']) options.ignore(`bootstrap-${to}`, `with ${action}`)
  }
  if (action === 'version-mapping') {
    const release = options.last('release-version') ?? nameOfLevel(NEWEST_RELEASED_LEVEL)!
    context.out(versionMapping(release, levelOfOption(release)))
    return 0
  }
  if (action === 'feature-dependencies') {
    printDependencies(context, options)
    return 0
  }
  return withToolClient(context, serversOf(options), async (client) => {
    if (action === 'describe') context.out(await describe(client, options))
    else await update(context, client, { action, options })
    return 0
  })
}

function serversOf(options: ToolOptions): string {
  const [servers, otherServers] = options.all('bootstrap-server')
  const [controllers, otherControllers] = options.all('bootstrap-controller')
  if (otherServers ?? otherControllers) options.warn('Only the first bootstrap option is used.')
  if (servers !== undefined && controllers !== undefined) {
    throw commandLineError(
      'argument --bootstrap-controller: not allowed with argument --bootstrap-server',
    )
  }
  const named = servers ?? controllers
  if (named !== undefined) return named
  throw commandLineError('You must specify either --bootstrap-controller or --bootstrap-server.')
}

function levelOfOption(release: string): number {
  const level = levelOfRelease(release)
  if (level === undefined) throw new ToolError(unknownRelease(release, NEWEST_KNOWN_LEVEL))
  return level
}

function printDependencies(context: CommandContext, options: ToolOptions): void {
  const texts = options.all('feature')
  if (texts.length === 0) throw commandLineError('argument --feature is required')
  for (const text of texts) {
    const [feature, level] = nameAndLevel(text)
    const found = featureDependencies(feature, level)
    if (found === undefined) throw new ToolError(noSuchLevel(feature, level))
    context.out(found)
  }
}

function noSuchLevel(feature: string, level: number): string {
  if (feature === METADATA_VERSION) return `Unknown metadata.version ${level}`
  if (!FEATURE_LEVELS.has(feature)) return `Unknown feature: ${feature}`
  return `No feature:${feature} with feature level ${level}`
}

function nameAndLevel(text: string): readonly [feature: string, level: number] {
  const equals = text.indexOf('=')
  const wrong = `Can't parse feature=level string ${text}: `
  if (equals < 0) throw new ToolError(`${wrong}equals sign not found.`)
  const digits = text.slice(equals + 1).trim()
  const level = levelOf(digits)
  if (level === undefined) throw new ToolError(`${wrong}unable to parse ${digits} as a short.`)
  return [text.slice(0, equals).trim(), level]
}

async function describe(client: Client, options: ToolOptions): Promise<string> {
  const nodeId = nodeIdOf(options)
  if (nodeId !== undefined) {
    const { brokers } = await fetchMetadata(client, [])
    const isKnown = brokers.some((broker) => broker.nodeId === nodeId)
    if (!isKnown) throw new ToolError(`Broker ${nodeId} is not in the cluster.`)
  }
  const { supported, levels, epoch } = await describeFeatures(client, nodeId)
  return supported
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
    .map(({ name, minVersion, maxVersion }) => {
      const shown = (level: number): string => levelText(name, level).padEnd(15)
      return (
        `Feature: ${name.padEnd(40)}  SupportedMinVersion: ${shown(minVersion)}  ` +
        `SupportedMaxVersion: ${shown(maxVersion)}  ` +
        `FinalizedVersionLevel: ${shown(levels.get(name) ?? 0)}  Epoch: ${epoch < 0 ? '-' : epoch}\n`
      )
    })
    .join('')
}

function nodeIdOf(options: ToolOptions): number | undefined {
  const text = options.last('node-id')
  if (text === undefined) return undefined
  const nodeId = /^[+-]?\d{1,10}$/.test(text) ? Number(text) : NaN
  if (!(Math.abs(nodeId) < 2 ** 31)) {
    throw commandLineError(
      `argument --node-id: could not convert '${text}' to Integer (For input string: "${text}")`,
    )
  }
  if (nodeId < 0) throw new ToolError(`Invalid node id ${nodeId}: must be non-negative.`)
  return nodeId
}

function levelText(feature: string, level: number): string {
  if (feature !== METADATA_VERSION) return `${level}`
  return nameOfLevel(level) ?? `UNKNOWN ${level}`
}

interface Update {
  readonly action: 'upgrade' | 'downgrade' | 'disable'
  readonly options: ToolOptions
}

async function update(context: CommandContext, client: Client, request: Update): Promise<void> {
  const { action, options } = request
  const levels = levelsOf(context, request)
  if (levels.size === 0) {
    throw new ToolError(`You must specify at least one feature to ${action}`)
  }
  const validateOnly = options.has('dry-run')
  const lower = options.has('unsafe') ? 'unsafe downgrade' : 'safe downgrade'
  const type = action === 'upgrade' ? action : lower
  const response = await updateFeatures(client, levels, { type, validateOnly })
  const isDone = response.errorCode === errors.NONE
  const done = action === 'disable' ? 'disabled' : `${action}d`
  for (const [feature, level] of [...levels].sort(([one], [other]) => (one < other ? -1 : 1))) {
    const to = action === 'disable' ? '' : ` to ${level}`
    if (isDone) context.out(`${feature} ${validateOnly ? 'can be' : 'was'} ${done}${to}.\n`)
    else {
      const why = response.errorMessage ?? errorName(response.errorCode)
      context.out(`${validateOnly ? 'Can' : 'Could'} not ${action} ${feature}${to}. ${why}\n`)
    }
  }
  if (isDone) return
  throw new ToolError(`${levels.size} out of ${levels.size} operation(s) failed.`)
}

/** Returns the requested level of each feature. */
function levelsOf(context: CommandContext, { action, options }: Update): Map<string, number> {
  const levels = new Map<string, number>()
  const add = (feature: string, level: number): void => {
    checkLevel(action, level)
    if (levels.has(feature)) {
      throw new ToolError(`Feature ${feature} was specified more than once.`)
    }
    levels.set(feature, level)
  }
  const release = options.last('release-version')
  const metadata = options.last('metadata')
  if (release !== undefined) {
    if (metadata !== undefined || options.has('feature')) {
      throw new ToolError('Can not specify `release-version` with other feature flags.')
    }
    const metadataVersion = levelOfOption(release)
    add(METADATA_VERSION, metadataVersion)
    for (const feature of FEATURE_LEVELS.keys()) {
      const level = levelAtStart(feature, metadataVersion)
      if (level > 0 || action !== 'upgrade') add(feature, level)
    }
  }
  if (metadata !== undefined) {
    context.out(' `metadata` flag is deprecated and may be removed in a future release.\n')
    add(METADATA_VERSION, levelOfOption(metadata))
  }
  for (const text of options.all('feature')) {
    if (action === 'disable') add(text, 0)
    else add(...nameAndLevel(text))
  }
  return levels
}

/** Rejects the levels that the Java admin client rejects before it contacts a broker. */
function checkLevel(action: Update['action'], level: number): void {
  if (level < 0) throw new ToolError('Cannot specify a negative version level.')
  if (level > 0 || action !== 'upgrade') return
  throw new ToolError(
    'The upgradeType flag should be set to SAFE_DOWNGRADE or UNSAFE_DOWNGRADE when the provided ' +
      'maxVersionLevel:0 is < 1.',
  )
}
