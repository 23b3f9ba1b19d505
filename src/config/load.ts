// From all sources to one BrokerConfig: defaults, profile, server.properties, environment, command
// line, each over the one before. Owns the rules for values that are wrong, unknown or outdated.
// Reads no file and no process: the texts are passed in.
import { assert } from '../../base/assert.ts'
import { isSamePath } from '../../storage/fs/path.ts'
import { environmentEntries, type Environment, isForJava, variableOf } from './environment.ts'
import {
  type BrokerKeyName,
  type BrokerValue,
  brokerKey,
  brokerKeyNames,
  withoutListenerPrefix,
} from './keys/index.ts'
import type { ConfigValue, Key } from './keys/key.ts'
import { REMOVED_KEYS } from './keys/removed.ts'
import { elsewhere, listenersOf, movedTo, publishedToo } from './listener-settings.ts'
import {
  type Listener,
  listenerProtocols,
  parseListeners,
  type SecurityProtocol,
} from './listeners.ts'
import { nearest } from './nearest.ts'
import { CONTAINER_VALUES, DEVELOPMENT_VALUES } from './profile.ts'
import { parseProperties } from './properties.ts'
import { brokerConfigFault } from './rules.ts'
import { type StartFailure, usageFailure } from './start-failure.ts'
import { initialValue, parseLenient } from './value.ts'

/** Where a value came from, weakest first. */
export type Source = 'default' | 'profile' | 'file' | 'environment' | 'command line'

export interface ConfigInput {
  /** A server.properties file; `name` is what messages call it. */
  readonly file?: { readonly name: string; readonly text: string }
  readonly environment?: Environment
  /** key=value of `--override`, in order. As in a file, an unknown or removed key only warns. */
  readonly overrides?: readonly string[]
  /** key=value of the command line, in order. */
  readonly set?: readonly string[]
  /** Port of the first listener that is not the controller's, over all sources. */
  readonly port?: number
  /** The value of `listeners` where nobody sets it, over that of any profile. */
  readonly defaultListeners?: string | undefined
  /** Makes an unknown key in the file an error. */
  readonly strict?: boolean
}

export interface BrokerConfig {
  get<Name extends BrokerKeyName>(name: Name): BrokerValue<Name>
  /** The value as DescribeConfigs prints it. */
  text(name: BrokerKeyName): string | null
  sourceOf(name: BrokerKeyName): Source
  /** Everything that was set, listener prefixes and plug-in keys included: what Kafka calls the
   * static configuration. The texts are as they were written. */
  readonly explicit: ReadonlyMap<string, string>
  readonly nodeId: number
  readonly listeners: readonly Listener[]
  /** Of this node's listeners and those of others, by name. */
  readonly protocols: ReadonlyMap<string, SecurityProtocol>
  /** At least one directory. */
  readonly logDirectories: readonly string[]
  /** metadata.log.dir, spelled as in log.dirs if it is one of them; else the first of those. */
  readonly metadataDirectory: string
  readonly warnings: readonly string[]
  /** Remarks for the debug level. */
  readonly remarks: readonly string[]
  /** The key or variable that set zookeeper.connect, which has no effect. */
  readonly zooKeeperSetting?: string | undefined
}

interface Setting {
  readonly text: string
  readonly source: Source
}

/** What is being gathered; later sources overwrite earlier ones. */
interface Gathered {
  readonly settings: Map<string, Setting>
  readonly warnings: string[]
  readonly remarks: string[]
  zooKeeperSetting?: string
}

/** Throws StartFailure (exit code 2) with one sentence for the first thing that is wrong. */
export function loadConfig(input: ConfigInput = {}): BrokerConfig {
  const gathered: Gathered = { settings: new Map(), warnings: [], remarks: [] }
  if (input.file) gatherFile(gathered, input.file, input.strict ?? false)
  gatherEnvironment(gathered, input.environment ?? {})
  for (const text of input.overrides ?? []) {
    const entry = { ...splitAssignment(text, '--override'), place: '--override' }
    gatherProperty(gathered, entry, 'command line', input.strict ?? false)
  }
  for (const assignment of input.set ?? []) gatherAssignment(gathered, assignment)
  if (input.defaultListeners !== undefined && !gathered.settings.has('listeners')) {
    gathered.settings.set('listeners', { text: input.defaultListeners, source: 'default' })
  }
  const isFromAdvertised = listenOnAdvertised(gathered)
  applyContainer(gathered)
  applyProfile(gathered)
  settleNodeId(gathered)
  const hasOwnListeners = gathered.settings.get('listeners')?.source === 'profile'
  if (input.port !== undefined) settlePort(gathered, input.port)
  warnOfOtherPort(gathered)
  warnOfReplicaSelector(gathered)
  const config = brokerConfig(gathered, { hasOwnListeners, isFromAdvertised })
  const fault = brokerConfigFault(config, (name) => config.get(name))
  if (fault !== undefined) throw usageFailure(fault)
  return config
}

function gatherFile(
  gathered: Gathered,
  file: { readonly name: string; readonly text: string },
  isStrict: boolean,
): void {
  for (const { name, value, line } of parseProperties(file.text)) {
    gatherProperty(gathered, { name, value, place: `${file.name}, line ${line}` }, 'file', isStrict)
  }
}

function gatherProperty(
  gathered: Gathered,
  { name, value, place }: { readonly name: string; readonly value: string; readonly place: string },
  source: Source,
  isStrict: boolean,
): void {
  if (isKnown(name)) {
    checkValue(name, value, place)
    gathered.settings.set(name, { text: value, source })
    return
  }
  if (namesZooKeeper(name, value)) gathered.zooKeeperSetting = name
  const advice = removedAdvice(name)
  if (advice !== undefined) {
    gathered.warnings.push(`${name} (${place}) is ignored: ${advice}.`)
    return
  }
  const sentence = unknownSentence(name, place)
  if (isStrict) throw usageFailure(sentence)
  gathered.warnings.push(sentence)
}

function namesZooKeeper(name: string, value: string): boolean {
  return name === 'zookeeper.connect' && value.trim() !== ''
}

function gatherEnvironment(gathered: Gathered, environment: Environment): void {
  const ignored: string[] = []
  for (const { variable, name, value, strict } of environmentEntries(environment)) {
    if (isKnown(name) && (!strict || name.startsWith('samsa.'))) {
      checkValue(name, value, `environment variable ${variable}`)
      gathered.settings.set(name, { text: value, source: 'environment' })
    } else if (strict) {
      throw usageFailure(unknownSentence(name, `environment variable ${variable}`))
    } else if (isForJava(variable)) {
      gathered.remarks.push(`Environment variable ${variable} names no known key; it is ignored.`)
    } else {
      if (namesZooKeeper(name, value)) gathered.zooKeeperSetting = variable
      ignored.push(`${variable}${ignoredBecause(name)}`)
    }
  }
  if (ignored.length === 0) return
  gathered.warnings.push(`Environment variables that set nothing here: ${ignored.join(', ')}.`)
}

function ignoredBecause(name: string): string {
  const advice = removedAdvice(name)
  if (advice !== undefined) return ` (${advice})`
  const near = nearest(name, brokerKeyNames())
  return near === undefined ? '' : ` (did you mean ${variableOf(near)}?)`
}

function splitAssignment(assignment: string, option: string): { name: string; value: string } {
  const equals = assignment.indexOf('=')
  if (equals < 1) {
    throw usageFailure(`Invalid value '${assignment}' for ${option}: expected key=value.`)
  }
  return { name: assignment.slice(0, equals).trim(), value: assignment.slice(equals + 1) }
}

function gatherAssignment(gathered: Gathered, assignment: string): void {
  const { name, value } = splitAssignment(assignment, '--set')
  const advice = removedAdvice(name)
  if (advice !== undefined) throw usageFailure(`${name} (--set) is not supported: ${advice}.`)
  if (!isKnown(name)) throw usageFailure(unknownSentence(name, '--set'))
  checkValue(name, value, '--set')
  gathered.settings.set(name, { text: value, source: 'command line' })
}

/** Keys of Kafka's plug-ins travel under these prefixes; nobody but the plug-in knows them. */
const PLUG_IN_PREFIXES = ['rsm.config.', 'rlmm.config.', 'config.providers.']

function isKnown(name: string): boolean {
  if (brokerKey(withoutListenerPrefix(name)) !== undefined) return true
  return PLUG_IN_PREFIXES.some((prefix) => name.startsWith(prefix))
}

function removedAdvice(name: string): string | undefined {
  const exact = REMOVED_KEYS.get(name)
  if (exact !== undefined) return exact
  for (const [prefix, advice] of REMOVED_KEYS) {
    if (prefix.endsWith('.') && name.startsWith(prefix)) return advice
  }
  return undefined
}

function unknownSentence(name: string, place: string): string {
  const near = nearest(name, brokerKeyNames())
  const hint = near === undefined ? 'samsa config lists the known keys' : `did you mean ${near}?`
  return `${name} (${place}) is not a known key: ${hint}${near === undefined ? '.' : ''}`
}

function checkValue(name: string, text: string, place: string): void {
  const key = brokerKey(withoutListenerPrefix(name))
  if (key === undefined) return
  const parsed = parseLenient(key, text)
  if (typeof parsed === 'string') throw wrongValue(name, shown(key, text), parsed, place)
}

function shown(key: Key, text: string): string {
  return key.kind === 'password' ? '(hidden)' : `'${text.trim()}'`
}

function wrongValue(name: string, value: string, allowed: string, place: string): StartFailure {
  return usageFailure(`${name} is ${value} (${place}): allowed is ${allowed}.`)
}

function applyContainer(gathered: Gathered): void {
  if (isInContainer(gathered)) applyDefaults(gathered, CONTAINER_VALUES)
}

function isInContainer({ settings }: Gathered): boolean {
  return settings.get('samsa.container')?.text.trim().toLowerCase() === 'true'
}

function applyDefaults({ settings }: Gathered, values: typeof CONTAINER_VALUES): void {
  for (const [name, text] of Object.entries(values)) {
    if (!settings.has(name)) settings.set(name, { text, source: 'profile' })
  }
}

function applyProfile(gathered: Gathered): void {
  const profile = gathered.settings.get('samsa.profile')?.text.trim()
  if ((profile ?? usualProfile(gathered)) === 'kafka') {
    if (profile === undefined) {
      gathered.settings.set('samsa.profile', { text: 'kafka', source: 'default' })
    }
    return
  }
  applyDefaults(gathered, DEVELOPMENT_VALUES)
}

/** Development, unless the configuration speaks of other nodes. */
function usualProfile(gathered: Gathered): 'development' | 'kafka' {
  const others = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers']
  const isCluster = others.some((name) => gathered.settings.get(name)?.text.includes(','))
  return isCluster ? 'kafka' : 'development'
}

function settleNodeId(gathered: Gathered): void {
  const { settings } = gathered
  const node = settings.get('node.id')
  const broker = settings.get('broker.id')
  if (node && broker && Number(node.text) !== Number(broker.text)) {
    throw usageFailure(
      `node.id is ${node.text.trim()} and broker.id is ${broker.text.trim()}: both name this ` +
        'node, so set one of them or the same value twice.',
    )
  }
  const known = node ?? broker ?? { text: '1', source: 'default' }
  if (Number(known.text) < 0) {
    throw usageFailure(
      `broker.id is ${known.text.trim()}: allowed is a whole number from 0 to 2147483647.`,
    )
  }
  settings.set('node.id', known)
  settings.set('broker.id', known)
  if (!settings.has('process.roles')) {
    settings.set('process.roles', { text: 'broker,controller', source: 'default' })
  }
}

/** True when `listeners` was made from `advertised.listeners`. A file that sets only the latter
 * means Kafka's default listener; variables are those of a container image. */
function listenOnAdvertised(gathered: Gathered): boolean {
  const { settings } = gathered
  const advertised = settings.get('advertised.listeners')
  if (advertised?.source !== 'environment' || settings.has('listeners')) return false
  settings.set('listeners', { text: listenersOf(advertised.text), source: 'environment' })
  if (isInContainer(gathered)) listenWherePublished(settings, advertised.text)
  return true
}

/** `-p 19092:9092` with one advertised address localhost:19092 leads to port 9092, as in Bitnami's
 * image; `-p 19092:19092`, which Apache's needs, to the advertised one. So both are listened on. */
function listenWherePublished(settings: Map<string, Setting>, advertised: string): void {
  const also = publishedToo(advertised, settings.get('listener.security.protocol.map')?.text)
  if (also === undefined) return
  for (const [name, text] of Object.entries(also)) {
    settings.set(name, { text, source: 'environment' })
  }
}

function settlePort({ settings }: Gathered, port: number): void {
  const advertised = settings.get('advertised.listeners')
  const moved = movedTo(port, {
    listeners: settings.get('listeners')?.text ?? brokerKey('listeners')!.initial!,
    advertised: advertised?.text,
    controllerNames: settings.get('controller.listener.names')?.text ?? '',
  })
  if (!moved) throw usageFailure('--port needs a listener in `listeners` that clients may use.')
  settings.set('listeners', { text: moved.listeners, source: 'command line' })
  if (moved.advertised === undefined || moved.advertised === advertised?.text) return
  settings.set('advertised.listeners', { text: moved.advertised, source: 'command line' })
}

const SOURCES: readonly Source[] = ['default', 'profile', 'file', 'environment', 'command line']

/** `listeners` was changed over a file or environment that still tells clients the old port. */
function warnOfOtherPort({ settings, warnings }: Gathered): void {
  const listeners = settings.get('listeners')
  const advertised = settings.get('advertised.listeners')
  if (!listeners || !advertised) return
  if (SOURCES.indexOf(listeners.source) <= SOURCES.indexOf(advertised.source)) return
  const other = elsewhere(listeners.text, advertised.text)
  if (other === undefined) return
  warnings.push(
    `Clients are told to connect to ${other.told} (advertised.listeners, ${advertised.source}), ` +
      `but ${other.name} listens on port ${other.port} (listeners, ${listeners.source}): change ` +
      'both, unless something forwards the one to the other.',
  )
}

/** A Java class that is not known here: consumers read from leaders, as without one. */
function warnOfReplicaSelector({ settings, warnings }: Gathered): void {
  const name = settings.get('replica.selector.class')?.text ?? ''
  if (name === '' || selectsByRack(name)) return
  warnings.push(
    `replica.selector.class (${name}) is ignored: Samsa has ` +
      'org.apache.kafka.common.replica.RackAwareReplicaSelector only.',
  )
}

/** Whether that class sends consumers to a replica in their rack (KIP-392). */
export function selectsByRack(selectorClass: string | null): boolean {
  return selectorClass?.split('.').at(-1) === 'RackAwareReplicaSelector'
}

/** Where `listeners` came from, if nobody set it. */
interface ListenersOrigin {
  readonly hasOwnListeners: boolean
  readonly isFromAdvertised: boolean
}

function brokerConfig(gathered: Gathered, origin: ListenersOrigin): BrokerConfig {
  const { settings } = gathered
  const values = new Map<string, ConfigValue>()
  const texts = new Map<string, string>()
  const explicit = new Map<string, string>()
  for (const [name, { text, source }] of settings) {
    if (source !== 'default') explicit.set(name, text)
    const key = brokerKey(name)
    if (key === undefined) continue
    const parsed = parseLenient(key, text)
    assert(typeof parsed !== 'string', `${name}=${text} was not checked`)
    values.set(name, parsed.value)
    texts.set(name, parsed.text)
  }
  function get<Name extends BrokerKeyName>(name: Name): BrokerValue<Name> {
    let value = values.get(name)
    if (value === undefined) {
      value = initialValue(brokerKey(name)!)
      values.set(name, value)
    }
    return value as BrokerValue<Name>
  }
  const config = {
    get,
    text: (name: BrokerKeyName) => texts.get(name) ?? brokerKey(name)!.initial,
    sourceOf: (name: BrokerKeyName): Source => settings.get(name)?.source ?? 'default',
    explicit,
    warnings: gathered.warnings,
    remarks: gathered.remarks,
    zooKeeperSetting: gathered.zooKeeperSetting,
  }
  const ofListeners = {
    protocolMap: get('listener.security.protocol.map'),
    isDefaultMap: config.sourceOf('listener.security.protocol.map') === 'default',
    controllerNames: get('controller.listener.names') ?? [],
  }
  return {
    ...config,
    protocols: listenerProtocols(ofListeners),
    nodeId: get('node.id')!,
    ...directoriesOf(get('log.dirs') ?? get('log.dir'), get('metadata.log.dir')),
    listeners: parseListeners({
      listeners: get('listeners'),
      isDefault: origin.hasOwnListeners,
      key: origin.isFromAdvertised ? 'advertised.listeners' : 'listeners',
      advertised: get('advertised.listeners'),
      ...ofListeners,
    }),
  }
}

function directoriesOf(logDirectories: readonly string[], ofMetadata: string | null) {
  const wanted = ofMetadata || logDirectories[0]!
  const metadataDirectory = logDirectories.find((path) => isSamePath(path, wanted)) ?? wanted
  return { logDirectories, metadataDirectory }
}
