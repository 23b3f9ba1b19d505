// Translates the settings of a Samsa node into settings with which Apache Kafka behaves the same
// way. Defaults of the development profile are written out, as are values that Samsa detects
// automatically, such as the type of a keystore. Samsa's own keys are omitted.
import path from 'node:path'
import { textOf } from '../../../../base/file-text.ts'
import { interBrokerListener } from '../../../config/inter-broker.ts'
import { brokerKey, withoutListenerPrefix } from '../../../config/keys/index.ts'
import { type BrokerConfig, loadConfig } from '../../../config/load.ts'
import { parseProperties, propertyValue } from '../../../../base/properties.ts'
import { StartFailure } from '../../../../base/start-failure.ts'
import { type PreflightFinding, joinNames, note, obstacle } from './findings.ts'

export type Settings = ReadonlyMap<string, string>

export interface ApacheSettings {
  readonly settings: Settings
  /** The keys in `settings` whose values come from Samsa's profile. */
  readonly ofProfile: readonly string[]
  /** The JAAS file, which is passed to Java in a system property. */
  readonly jaasFile: string | undefined
  readonly findings: readonly PreflightFinding[]
}

/** Returns the content of a file, or undefined if it does not exist. */
type ReadFile = (file: string) => Uint8Array | undefined

const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
/**
 * Samsa keys whose loss is not reported, because they only matter at the first start or are
 * translated here.
 */
const OBSOLETE_KEYS = /^samsa\.(cluster\.id|release\.version|profile|scram\.users|jaas\.file)$/

/**
 * Translates `text`, the node's properties file, into settings for Apache Kafka. Throws
 * StartFailure if Samsa would not start with that file.
 */
export function apacheSettings(text: string, read: ReadFile): ApacheSettings {
  const config = loadConfig({ file: { name: 'settings', text } })
  const written = settingsIn(text)
  const settings = new Map([...written].filter(([name]) => !name.startsWith('samsa.')))
  const findings: PreflightFinding[] = []
  const own = [...written.keys()].filter(
    (name) => name.startsWith('samsa.') && !OBSOLETE_KEYS.test(name),
  )
  if (own.length > 0)
    findings.push(
      note(`Apache Kafka has no equivalent of these Samsa settings: ${joinNames(own)}.`),
    )
  const idle = [...settings.keys()].filter((name) => {
    return brokerKey(withoutListenerPrefix(name))?.used === false && !name.endsWith('store.type')
  })
  if (idle.length > 0) {
    findings.push(
      note(`Apache Kafka will apply these settings, which Samsa ignored: ${joinNames(idle)}.`),
    )
  }
  // Samsa treats the ZooKeeper-era authorizer classes as StandardAuthorizer.
  if (config.get('authorizer.class.name') !== '') {
    settings.set('authorizer.class.name', STANDARD_AUTHORIZER)
  }
  nameInterBrokerListener(config, settings)
  findings.push(...setStoreTypes(settings, read), ...loginFindings(settings))
  const profile = profileOf(config, settings)
  const jaasFile = config.get('samsa.jaas.file')
  return {
    settings: new Map([...settings, ...profile]),
    ofProfile: [...profile.keys()],
    jaasFile: jaasFile === null ? undefined : path.resolve(jaasFile),
    findings,
  }
}

/**
 * Sets inter.broker.listener.name in `settings` if necessary. Samsa connects to other brokers with
 * the protocol of their listener. Apache Kafka does so only if the listener is named explicitly,
 * and would otherwise use plaintext on a TLS listener called PLAINTEXT.
 */
function nameInterBrokerListener(config: BrokerConfig, settings: Map<string, string>): void {
  const name = interBrokerListener(config)
  const protocol = config.listeners.find((listener) => listener.name === name)?.protocol
  if (protocol === undefined || protocol === name) return
  // Apache Kafka rejects a configuration that sets both keys.
  settings.delete('security.inter.broker.protocol')
  settings.set('inter.broker.listener.name', name)
}

const TOKEN_SERVER = /(^|\.)sasl\.oauthbearer\.(jwks|token)\.endpoint\.url$/

/**
 * Returns the JVM option that allows the OAuth endpoint URLs, without which Apache Kafka 4 does not
 * start. It must precede the user's options, so that those take precedence.
 */
export function allowedUrls({ settings }: Pick<ApacheSettings, 'settings'>): string[] {
  const urls = [...settings].flatMap(([name, url]) => (TOKEN_SERVER.test(name) ? url.trim() : []))
  const allowed = [...new Set(urls)].filter((url) => url !== '').join(',')
  return allowed === '' ? [] : [`-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${allowed}`]
}

/** Parses a properties file. If a key occurs twice, the last value wins. */
export function settingsIn(text: string): Map<string, string> {
  return new Map(parseProperties(text).map(({ name, value }) => [name, value]))
}

/**
 * Returns the group settings of the development profile. Without them, Apache Kafka would reject
 * members and groups that use short session timeouts or heartbeat intervals. If they conflict with
 * the node's own settings, only group.min.session.timeout.ms is returned.
 */
function profileOf(config: BrokerConfig, settings: Settings): Settings {
  const profile = [...config.explicit].filter(
    ([name]) => name.startsWith('group.') && !settings.has(name),
  )
  const text = linesOf([...settings, ...profile, ['samsa.profile', 'kafka']])
  try {
    loadConfig({ file: { name: 'settings', text } })
    return new Map(profile)
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    return new Map(profile.filter(([name]) => name === 'group.min.session.timeout.ms'))
  }
}

const STORE = /^((?:listener\.name\.[^.]+\.)?ssl\.(?:key|trust)store\.)(location|key|certificates)$/

/**
 * Sets the type of each keystore and truststore in `settings`. Samsa detects the format from the
 * content, but Apache Kafka needs it configured.
 */
function setStoreTypes(settings: Map<string, string>, read: ReadFile): PreflightFinding[] {
  return [...settings].flatMap(([name, value]) => {
    const [, store, part] = STORE.exec(name) ?? []
    if (store === undefined || value.trim() === '') return []
    if (part === 'location') settings.set(name, path.resolve(value.trim()))
    const bytes = part === 'location' ? read(value.trim()) : Buffer.from(value)
    if (bytes === undefined)
      return obstacle(`The file ${value}, which is configured in ${name}, does not exist.`)
    const text = textOf(bytes) ?? ''
    if (!text.includes('-----BEGIN ')) {
      // Guessing from the first byte is enough, because Java reads both PKCS12 and JKS under either
      // type name.
      settings.set(`${store}type`, bytes[0] === DER_SEQUENCE ? 'PKCS12' : 'JKS')
      return []
    }
    settings.set(`${store}type`, 'PEM')
    // Apache Kafka rejects a store password for PEM. The password of the private key goes into
    // ssl.key.password.
    const password = settings.get(`${store}password`)
    const ofKey = store.replace(/keystore\.$/, 'key.password')
    if (password !== undefined && text.includes('ENCRYPTED') && !settings.has(ofKey)) {
      settings.set(ofKey, password)
    }
    settings.delete(`${store}password`)
    if (!/-----BEGIN (RSA|EC|DSA) PRIVATE KEY/.test(text)) return []
    return obstacle(
      `The private key in ${name} is not in PKCS#8 format, which Apache Kafka requires. ` +
        "Convert it with 'openssl pkcs8 -topk8'.",
    )
  })
}

const DER_SEQUENCE = 0x30
const WITHOUT_MECHANISM =
  /^(listener\.name\.[^.]+\.)?sasl\.(jaas\.config|server\.callback\.handler\.class)$/

function loginFindings(settings: Settings): PreflightFinding[] {
  return [...settings.keys()]
    .filter((name) => WITHOUT_MECHANISM.test(name))
    .map((name) =>
      obstacle(
        `Apache Kafka ignores ${name} unless the key includes both the listener name and ` +
          'the SASL mechanism, as in listener.name.plaintext.plain.sasl.jaas.config. Rename ' +
          'the key.',
      ),
    )
}

/** Returns the content of the properties file for Apache Kafka. */
export function settingsText(
  { settings, ofProfile }: Pick<ApacheSettings, 'settings' | 'ofProfile'>,
  heading: string,
): string {
  const own = [...settings].filter(([name]) => !ofProfile.includes(name))
  const profile = [...settings].filter(([name]) => ofProfile.includes(name))
  const why = "\n# Defaults of Samsa's development profile: clients may rely on them.\n"
  return `# ${heading}\n${linesOf(own)}${profile.length === 0 ? '' : why + linesOf(profile)}`
}

function linesOf(settings: readonly (readonly [string, string])[]): string {
  const key = (name: string): string => propertyValue(name).replaceAll(/(?<!^\\) |[=:]/g, '\\$&')
  return settings.map(([name, value]) => `${key(name)}=${propertyValue(value)}\n`).join('')
}

/** Returns the keys whose values differ between the two files. */
export function differingKeys(one: Settings, other: Settings): string[] {
  const names = new Set([...one.keys(), ...other.keys()])
  return [...names].filter((name) => one.get(name)?.trim() !== other.get(name)?.trim())
}
