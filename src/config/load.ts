// Merges all configuration sources into one BrokerConfig. In increasing precedence, they are the
// defaults, the profile, server.properties or samsa.yaml, the environment and the command line.
// This file also reports invalid values and unknown or removed keys. The caller passes in the
// file's text and the environment.
import { assert } from '../../base/assert.ts'
import { isSamePath } from '../../storage/fs/path.ts'
import {
  environmentEntries,
  type Environment,
  type EnvironmentEntry,
  isForJava,
  mayBeForClient,
  variableOf,
} from './environment.ts'
import {
  type BrokerKeyName,
  type BrokerValue,
  brokerKey,
  brokerKeyNames,
  withoutListenerPrefix,
} from './keys/index.ts'
import type { ConfigValue, Key } from './keys/key.ts'
import { REMOVED_KEYS } from './keys/removed.ts'
import {
  findPortMismatch,
  listenersFromAdvertised,
  localListenersFromAdvertised,
  withClientPort,
  withPublishedListener,
} from './listener-settings.ts'
import {
  type Listener,
  listenerProtocols,
  listenersFailure,
  parseListeners,
  type SecurityProtocol,
} from './listeners.ts'
import { closestMatch } from '../../base/nearest.ts'
import { layoutChanges } from './kafka-layout.ts'
import { nodeRoleEntries } from './node-role.ts'
import { CONTAINER_VALUES, DEVELOPMENT_VALUES } from './profile.ts'
import { parseProperties } from '../../base/properties.ts'
import { backslashWarnings } from './backslashes.ts'
import { type Settings, validateBrokerRules, validateEarlyListeners } from './rules.ts'
import { type Scope, shortcutValues } from './shortcuts.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { initialValue, parseLenient } from './value.ts'

/** The source of a value, in increasing precedence. */
type Source = 'default' | 'profile' | 'file' | 'environment' | 'command line'

/** A configuration key in samsa.yaml. */
export interface ProjectSetting {
  readonly name: string
  readonly value: string
  /** The file and the line, for messages. */
  readonly origin: string
}

export interface ConfigInput {
  /** What samsa.yaml declares. `port` applies unless a later source sets the listeners. */
  readonly project?:
    | { readonly settings: readonly ProjectSetting[]; readonly port: number | undefined }
    | undefined
  /** A server.properties file. `name` is used in messages. */
  readonly file?: { readonly name: string; readonly text: string }
  readonly environment?: Environment
  /**
   * The key=value arguments of `--override`, in order. Unknown and removed keys are handled as in a
   * file.
   */
  readonly overrides?: readonly string[]
  /** The key=value arguments of `--set`, in order. */
  readonly set?: readonly string[]
  /** The port of the first non-controller listener. It overrides all other sources. */
  readonly port?: number
  /** The default for `listeners`. It takes precedence over the profile's default. */
  readonly defaultListeners?: string | undefined
  /** Selects further shortcuts, whose values count as the profile's and not as the user's. */
  readonly scopes?: readonly Scope[] | undefined
  /** Makes an unknown key in the file or in `overrides` an error instead of a warning. */
  readonly strict?: boolean
  /** Ignores an invalid variable that may be a client's. For commands that start no broker. */
  readonly skipsClientVariables?: boolean | undefined
}

export interface BrokerConfig {
  get<Name extends BrokerKeyName>(name: Name): BrokerValue<Name>
  /** The value as DescribeConfigs prints it. */
  text(name: BrokerKeyName): string | null
  sourceOf(name: string): Source
  /**
   * Every key that the user or the profile has set, including listener-prefixed and plugin keys,
   * with its unparsed value. Kafka calls this the static configuration.
   */
  readonly explicit: ReadonlyMap<string, string>
  readonly nodeId: number
  readonly listeners: readonly Listener[]
  /** The security protocol of each listener name, including those that only other nodes use. */
  readonly protocols: ReadonlyMap<string, SecurityProtocol>
  /** The directories in log.dirs, or else in log.dir. There is at least one. */
  readonly logDirectories: readonly string[]
  /**
   * metadata.log.dir, or else the first log directory. If it is one of log.dirs, it has the same
   * spelling as there.
   */
  readonly metadataDirectory: string
  readonly warnings: readonly string[]
  /** Messages to log at debug level. */
  readonly debugMessages: readonly string[]
  /** The key or variable that set zookeeper.connect. */
  readonly zooKeeperSetting?: string | undefined
}

interface Setting {
  readonly text: string
  readonly source: Source
}

/** The configuration while it is being loaded. Later sources overwrite earlier ones. */
interface LoadState {
  readonly settings: Map<string, Setting>
  warnings: string[]
  readonly debugMessages: string[]
  zooKeeperSetting?: string
  /** The values of removed keys, from the file and from `overrides`. */
  removed?: Map<string, string>
}

/** Loads and validates the configuration. Throws StartFailure (exit code 2) for the first error. */
export function loadConfig(input: ConfigInput = {}): BrokerConfig {
  const state: LoadState = { settings: new Map(), warnings: [], debugMessages: [] }
  if (input.file) gatherFile(state, input.file, input.strict ?? false)
  gatherEnvironment(state, input)
  for (const text of input.overrides ?? []) {
    const entry = { ...splitAssignment(text, '--override'), origin: '--override' }
    gatherProperty(state, entry, 'command line', input.strict ?? false)
  }
  // A file or a container's variables were not written with the needs of a test broker in mind.
  for (const name in shortcutValues(input.scopes ?? [], false)) state.settings.delete(name)
  for (const assignment of input.set ?? []) gatherAssignment(state, assignment)
  if (isInContainer(state)) gatherNodeRole(state, input)
  if (input.defaultListeners !== undefined && !state.settings.has('listeners')) {
    state.settings.set('listeners', { text: input.defaultListeners, source: 'default' })
  }
  const isFromAdvertised = listenOnAdvertised(state)
  gatherProject(state, input)
  applyContainer(state)
  applyProfile(state, input.scopes)
  resolveNodeId(state)
  const hasOwnListeners = state.settings.get('listeners')?.source === 'profile'
  if (input.port !== undefined) applyPort(state, input.port, 'command line')
  else if (input.project?.port !== undefined && !isAboveFile(state.settings.get('listeners')))
    applyPort(state, input.project.port, 'file')
  warnIfPortsDiffer(state)
  warnOfUnknownClasses(state)
  const origin = { hasOwnListeners, isFromAdvertised }
  if (state.settings.has('samsa.kafka.layout')) applyLayout(state, brokerConfig(state, origin))
  const config = brokerConfig(state, origin)
  const get: Settings = (name) => config.get(name)
  const error = validateBrokerRules(config, get)
  if (error === undefined) return config
  throw error === validateEarlyListeners(get) ? listenersFailure(error) : usageFailure(error)
}

/**
 * Returns the first log directory of a broker that is configured only by `environment`. Invalid
 * variables are ignored, so that they cannot keep a command from finding a running broker.
 */
export function logDirectoryIn(environment: Environment): string {
  const state: LoadState = { settings: new Map(), warnings: [], debugMessages: [] }
  for (const { name, value } of environmentEntries(environment)) {
    if (valueProblem(name, value, 'the environment') !== undefined) continue
    state.settings.set(name, { text: value, source: 'environment' })
  }
  applyContainer(state)
  applyProfile(state)
  const set = ['samsa.profile', 'log.dir', 'log.dirs']
    .filter((name) => state.settings.has(name))
    .map((name) => `${name}=${state.settings.get(name)!.text}`)
  return loadConfig({ set }).logDirectories[0]!
}

function gatherFile(
  state: LoadState,
  file: { readonly name: string; readonly text: string },
  isStrict: boolean,
): void {
  for (const warning of backslashWarnings(file)) state.warnings.push(warning)
  for (const { name, value, line } of parseProperties(file.text)) {
    gatherProperty(state, { name, value, origin: `${file.name}, line ${line}` }, 'file', isStrict)
  }
}

/** Runs after the later sources, because they may also derive a key, such as `listeners`. */
function gatherProject(state: LoadState, { project, strict = false }: ConfigInput): void {
  for (const setting of project?.settings ?? [])
    if (!isAboveFile(state.settings.get(setting.name)))
      gatherProperty(state, setting, 'file', strict)
}

function isAboveFile(setting: Setting | undefined): boolean {
  return SOURCES.indexOf(setting?.source ?? 'default') > SOURCES.indexOf('file')
}

function gatherProperty(
  state: LoadState,
  {
    name,
    value,
    origin,
  }: { readonly name: string; readonly value: string; readonly origin: string },
  source: Source,
  isStrict: boolean,
): void {
  if (isKnown(name)) {
    checkValue(name, value, origin)
    state.settings.set(name, { text: value, source })
    return
  }
  if (isZooKeeperConnect(name, value)) state.zooKeeperSetting = name
  const advice = removedAdvice(name)
  if (advice !== undefined) {
    state.removed = new Map(state.removed).set(name, value)
    state.warnings.push(`Ignoring ${name} (from ${origin}): ${advice}.`)
    return
  }
  const message = unknownKeyMessage(name, origin)
  if (isStrict) throw usageFailure(message)
  state.warnings.push(message)
}

function isZooKeeperConnect(name: string, value: string): boolean {
  return name === 'zookeeper.connect' && value.trim() !== ''
}

function gatherEnvironment(state: LoadState, input: ConfigInput): void {
  const ignored: string[] = []
  for (const entry of environmentEntries(input.environment ?? {})) {
    const { variable, name, value, strict } = entry
    if (isKnown(name) && (!strict || name.startsWith('samsa.'))) {
      gatherVariable(state, entry, input)
    } else if (strict) {
      throw usageFailure(unknownKeyMessage(name, `environment variable ${variable}`))
    } else if (isForJava(variable)) {
      state.debugMessages.push(
        `Ignoring environment variable ${variable}, which is not a configuration key.`,
      )
    } else if (isZooKeeperConnect(name, value)) {
      state.zooKeeperSetting = variable
      state.warnings.push(`Ignoring ${variable}${ignoredKeyHint(name)}.`)
    } else {
      ignored.push(`${variable}${ignoredKeyHint(name)}`)
    }
  }
  if (ignored.length === 0) return
  state.warnings.push(
    'Ignoring environment variables that match no supported configuration key: ' +
      `${ignored.join(', ')}.`,
  )
}

function gatherNodeRole(state: LoadState, input: ConfigInput): void {
  const entries = nodeRoleEntries(input.environment ?? {}, (name) => state.settings.get(name)?.text)
  for (const entry of entries) gatherVariable(state, entry, input)
}

function gatherVariable(
  { settings }: LoadState,
  { variable, name, value }: EnvironmentEntry,
  { set = [], overrides = [], skipsClientVariables }: ConfigInput,
): void {
  const problem = valueProblem(name, value, `environment variable ${variable}`)
  if (problem === undefined) return void settings.set(name, { text: value, source: 'environment' })
  if ([...set, ...overrides].some((text) => text.split('=', 1)[0]!.trim() === name)) return
  if (!mayBeForClient(variable)) throw usageFailure(problem)
  if (skipsClientVariables) return
  throw usageFailure(
    `${problem} This looks like a setting for a Kafka client, but Samsa reads KAFKA_ variables ` +
      'as broker configuration. To ignore it, unset it for this command, or pass ' +
      `--set ${name}=${brokerKey(name)?.defaultValue ?? 'VALUE'}.`,
  )
}

function ignoredKeyHint(name: string): string {
  const advice = removedAdvice(name)
  if (advice !== undefined) return ` (${advice})`
  const near = intendedKey(name)
  return near === undefined ? '' : ` (did you mean ${variableOf(near)}?)`
}

/** Confluent Platform's own keys resemble Apache Kafka's, but are not misspellings of them. */
function intendedKey(name: string): string | undefined {
  return name.startsWith('confluent.') ? undefined : closestMatch(name, brokerKeyNames())
}

function splitAssignment(assignment: string, option: string): { name: string; value: string } {
  const equals = assignment.indexOf('=')
  if (equals < 1) {
    throw usageFailure(`Invalid value '${assignment}' for ${option}: expected key=value.`)
  }
  return { name: assignment.slice(0, equals).trim(), value: assignment.slice(equals + 1) }
}

function gatherAssignment(state: LoadState, assignment: string): void {
  const { name, value } = splitAssignment(assignment, '--set')
  checkAssignment(name, value, '--set')
  state.settings.set(name, { text: value, source: 'command line' })
}

/** Like `checkValue`, but also rejects an unknown or removed key. */
export function checkAssignment(name: string, value: string, origin: string): void {
  const advice = removedAdvice(name)
  if (advice !== undefined)
    throw usageFailure(`${name} (from ${origin}) is not supported: ${advice}.`)
  if (!isKnown(name)) throw usageFailure(unknownKeyMessage(name, origin))
  checkValue(name, value, origin)
}

/**
 * Prefixes of the keys that belong to Kafka plugins. Samsa accepts these keys without validating
 * them.
 */
const PLUG_IN_PREFIXES = ['rsm.config.', 'rlmm.config.', 'config.providers.']

/** Whether a broker accepts the key. */
export function isKnown(name: string): boolean {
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

function unknownKeyMessage(name: string, origin: string): string {
  const near = intendedKey(name)
  const hint =
    near === undefined ? "Run 'samsa config' to list the valid keys." : `Did you mean ${near}?`
  return `Unknown configuration key ${name} (from ${origin}). ${hint}`
}

/** Throws a StartFailure that names `origin` if the value is invalid for the key. */
export function checkValue(name: string, text: string, origin: string): void {
  const problem = valueProblem(name, text, origin)
  if (problem !== undefined) throw usageFailure(problem)
}

function valueProblem(name: string, text: string, origin: string): string | undefined {
  const key = brokerKey(withoutListenerPrefix(name))
  if (key === undefined) return undefined
  const parsed = parseLenient(key, text)
  if (typeof parsed !== 'string') return undefined
  return `Invalid value ${displayValue(key, text)} for ${name} (from ${origin}): expected ${parsed}.`
}

function displayValue(key: Key, text: string): string {
  return key.kind === 'password' ? '(hidden)' : `'${text.trim()}'`
}

function applyLayout(state: LoadState, config: BrokerConfig): void {
  const { values, handled } = layoutChanges(config, state.removed ?? new Map())
  for (const [name, text] of Object.entries(values)) {
    state.settings.set(name, { text, source: state.settings.get(name)?.source ?? 'profile' })
  }
  const isHandled = (line: string) => handled.some((key) => line.startsWith(`Ignoring ${key}`))
  state.warnings = state.warnings.filter((line) => !isHandled(line))
  if (config.sourceOf('log.dir') === 'file' && config.sourceOf('log.dirs') === 'file') {
    state.warnings.push('Ignoring log.dir, because log.dirs is also set. Change log.dirs instead.')
  }
}

function applyContainer(state: LoadState): void {
  if (isInContainer(state)) applyDefaults(state, CONTAINER_VALUES)
}

function isInContainer({ settings }: LoadState): boolean {
  return settings.get('samsa.container')?.text.trim().toLowerCase() === 'true'
}

function applyDefaults({ settings }: LoadState, values: typeof CONTAINER_VALUES): void {
  for (const [name, text] of Object.entries(values)) {
    if (!settings.has(name)) settings.set(name, { text, source: 'profile' })
  }
}

function applyProfile(state: LoadState, scopes: readonly Scope[] = []): void {
  const hasShortcuts = state.settings.get('samsa.shortcuts')?.text.trim().toLowerCase() !== 'false'
  applyDefaults(state, shortcutValues(scopes, hasShortcuts))
  const profile = state.settings.get('samsa.profile')?.text.trim()
  if ((profile ?? defaultProfile(state)) === 'kafka') {
    if (profile === undefined) {
      state.settings.set('samsa.profile', { text: 'kafka', source: 'default' })
    }
    return
  }
  applyDefaults(state, { ...DEVELOPMENT_VALUES, ...shortcutValues(['development'], hasShortcuts) })
}

export function hasDevelopmentShortcuts(config: Pick<BrokerConfig, 'get'>): boolean {
  return config.get('samsa.profile') === 'development' && config.get('samsa.shortcuts')
}

/**
 * Returns the default profile: 'kafka' if several controllers are configured, otherwise
 * 'development'.
 */
function defaultProfile(state: LoadState): 'development' | 'kafka' {
  const others = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers']
  const isCluster = others.some((name) => state.settings.get(name)?.text.includes(','))
  return isCluster ? 'kafka' : 'development'
}

function resolveNodeId(state: LoadState): void {
  const { settings } = state
  const node = settings.get('node.id')
  const broker = settings.get('broker.id')
  if (node && broker && Number(node.text) !== Number(broker.text)) {
    throw usageFailure(
      `node.id (${node.text.trim()}) and broker.id (${broker.text.trim()}) must be equal, ` +
        'because both identify this node. Set only one of them, or give both the same value. ' +
        `For a tutorial that sets broker.id, run 'samsa kafka-home DIR --layout 3'.`,
    )
  }
  const known = node ?? broker ?? { text: '1', source: 'default' }
  if (Number(known.text) < 0) {
    throw usageFailure(
      `Invalid value '${known.text.trim()}' for broker.id: expected an integer from 0 to ` +
        '2147483647.',
    )
  }
  settings.set('node.id', known)
  settings.set('broker.id', known)
  if (!settings.has('process.roles')) {
    settings.set('process.roles', { text: 'broker,controller', source: 'default' })
  }
}

/**
 * Derives `listeners` from `advertised.listeners` if the latter comes from the environment and the
 * former is not set, as the container images do. Returns true if it did. A file that sets only
 * `advertised.listeners` keeps the default listener.
 */
function listenOnAdvertised(state: LoadState): boolean {
  const { settings } = state
  const advertised = settings.get('advertised.listeners')
  if (advertised?.source !== 'environment' || settings.has('listeners')) return false
  const derive = isInContainer(state) ? listenersFromAdvertised : localListenersFromAdvertised
  settings.set('listeners', { text: derive(advertised.text), source: 'environment' })
  if (isInContainer(state)) listenWherePublished(settings, advertised.text)
  return true
}

/**
 * If the only advertised listener uses PLAINTEXT, listens on port 9092 as well as on the advertised
 * port, so that both Docker port mappings work. With the advertised address localhost:19092,
 * Bitnami's image needs `-p 19092:9092` and Apache's needs `-p 19092:19092`.
 */
function listenWherePublished(settings: Map<string, Setting>, advertised: string): void {
  const also = withPublishedListener(
    advertised,
    settings.get('listener.security.protocol.map')?.text,
  )
  if (also === undefined) return
  for (const [name, text] of Object.entries(also)) {
    settings.set(name, { text, source: 'environment' })
  }
}

function applyPort({ settings }: LoadState, port: number, source: Source): void {
  const advertised = settings.get('advertised.listeners')
  const moved = withClientPort(port, {
    listeners: settings.get('listeners')?.text ?? brokerKey('listeners')!.defaultValue!,
    advertised: advertised?.text,
    controllerNames: settings.get('controller.listener.names')?.text ?? '',
  })
  if (!moved)
    throw usageFailure(
      'Cannot apply --port because `listeners` contains only controller listeners. Add a ' +
        'listener for clients.',
    )
  settings.set('listeners', { text: moved.listeners, source })
  if (moved.advertised === undefined || moved.advertised === advertised?.text) return
  settings.set('advertised.listeners', { text: moved.advertised, source })
}

const SOURCES: readonly Source[] = ['default', 'profile', 'file', 'environment', 'command line']

/**
 * Warns if `listeners` was overridden while a lower-precedence source still advertises a different
 * port.
 */
function warnIfPortsDiffer({ settings, warnings }: LoadState): void {
  const listeners = settings.get('listeners')
  const advertised = settings.get('advertised.listeners')
  if (!listeners || !advertised) return
  if (SOURCES.indexOf(listeners.source) <= SOURCES.indexOf(advertised.source)) return
  const other = findPortMismatch(listeners.text, advertised.text)
  if (other === undefined) return
  warnings.push(
    `Listener ${other.name} uses port ${other.port}, but clients are told to connect to ` +
      `${other.advertisedAddress}. Unless that port is forwarded to the listener, use the same ` +
      `port in listeners (from the ${listeners.source}) and advertised.listeners (from the ` +
      `${advertised.source}).`,
  )
}

/** The default of group.consumer.assignors, written with Apache Kafka's class names. */
const DEFAULT_ASSIGNOR_CLASSES =
  'org.apache.kafka.coordinator.group.assignor.UniformAssignor,' +
  'org.apache.kafka.coordinator.group.assignor.RangeAssignor'

/**
 * Warns about Java classes that Samsa ignores. With an unknown replica selector, consumers fetch
 * from leaders.
 */
function warnOfUnknownClasses({ settings, warnings }: LoadState): void {
  const assignors = settings.get('group.consumer.assignors')?.text?.match(/[^\s,]+/g) ?? []
  for (const name of assignors.join() === DEFAULT_ASSIGNOR_CLASSES ? [] : assignors) {
    if (name === 'uniform' || name === 'range') continue
    warnings.push(`Ignoring ${name} in group.consumer.assignors: Samsa has only uniform and range.`)
  }
  const name = settings.get('replica.selector.class')?.text ?? ''
  if (name === '' || selectsByRack(name)) return
  warnings.push(
    `Ignoring replica.selector.class (${name}): Samsa supports only ` +
      'org.apache.kafka.common.replica.RackAwareReplicaSelector.',
  )
}

/**
 * Returns true if the selector class directs consumers to a replica in their own rack (KIP-392).
 */
export function selectsByRack(selectorClass: string | null): boolean {
  return selectorClass?.split('.').at(-1) === 'RackAwareReplicaSelector'
}

/**
 * The origin of `listeners` if the user did not set it: the profile's default (`hasOwnListeners`),
 * or advertised.listeners (`isFromAdvertised`).
 */
interface ListenersOrigin {
  readonly hasOwnListeners: boolean
  readonly isFromAdvertised: boolean
}

function brokerConfig(state: LoadState, listenersOrigin: ListenersOrigin): BrokerConfig {
  const { settings } = state
  const values = new Map<string, ConfigValue>()
  const texts = new Map<string, string>()
  const explicit = new Map<string, string>()
  for (const [name, { text, source }] of settings) {
    if (source !== 'default') explicit.set(name, text)
    const key = brokerKey(name)
    if (key === undefined) continue
    const parsed = parseLenient(key, text)
    assert(typeof parsed !== 'string', `${name}=${text} should have been validated already`)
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
    text: (name: BrokerKeyName) => texts.get(name) ?? brokerKey(name)!.defaultValue,
    sourceOf: (name: string): Source => settings.get(name)?.source ?? 'default',
    explicit,
    warnings: state.warnings,
    debugMessages: state.debugMessages,
    zooKeeperSetting: state.zooKeeperSetting,
  }
  const listenerSettings = {
    protocolMap: get('listener.security.protocol.map'),
    isDefaultMap: config.sourceOf('listener.security.protocol.map') === 'default',
    controllerNames: get('controller.listener.names') ?? [],
  }
  return {
    ...config,
    protocols: listenerProtocols(listenerSettings),
    nodeId: get('node.id')!,
    ...directoriesOf(get('log.dirs') ?? get('log.dir'), get('metadata.log.dir')),
    listeners: parseListeners({
      listeners: get('listeners'),
      isDefault: listenersOrigin.hasOwnListeners,
      key: listenersOrigin.isFromAdvertised ? 'advertised.listeners' : 'listeners',
      advertised: get('advertised.listeners'),
      ...listenerSettings,
    }),
  }
}

function directoriesOf(logDirectories: readonly string[], metadataLogDir: string | null) {
  const wanted = metadataLogDir || logDirectories[0]!
  const metadataDirectory = logDirectories.find((path) => isSamePath(path, wanted)) ?? wanted
  return { logDirectories, metadataDirectory }
}
