// The settings of a node of Samsa as Apache Kafka has to read them, to do the same: defaults of the
// development profile are written out, and so is what Samsa finds by itself, such as the format of
// a key store. Samsa's own keys are left out.
import path from 'node:path'
import { textOf } from '../../../config/file-text.ts'
import { interBrokerListener } from '../../../config/inter-broker.ts'
import { brokerKey, withoutListenerPrefix } from '../../../config/keys/index.ts'
import { type BrokerConfig, loadConfig } from '../../../config/load.ts'
import { parseProperties, propertyValue } from '../../../config/properties.ts'
import { StartFailure } from '../../../config/start-failure.ts'
import { type Finding, listed, note, obstacle } from './findings.ts'

export type Settings = ReadonlyMap<string, string>

export interface ApacheSettings {
  readonly settings: Settings
  /** Keys of `settings` that Samsa's profile had set. */
  readonly ofProfile: readonly string[]
  /** Java is told of it by a system property. */
  readonly jaasFile: string | undefined
  readonly findings: readonly Finding[]
}

/** Content of a file; undefined when it is not there. */
type ReadFile = (file: string) => Uint8Array | undefined

const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
/** They have done their work at the first start, or get another form here. */
const SPENT = /^samsa\.(cluster\.id|release\.version|profile|scram\.users|jaas\.file)$/

/** `text` is the node's file. Throws StartFailure where Samsa would not start with it. */
export function apacheSettings(text: string, read: ReadFile): ApacheSettings {
  const config = loadConfig({ file: { name: 'settings', text } })
  const written = settingsIn(text)
  const settings = new Map([...written].filter(([name]) => !name.startsWith('samsa.')))
  const findings: Finding[] = []
  const own = [...written.keys()].filter((name) => name.startsWith('samsa.') && !SPENT.test(name))
  if (own.length > 0) findings.push(note(`Apache Kafka has nothing for ${listed(own)}.`))
  const idle = [...settings.keys()].filter((name) => {
    return brokerKey(withoutListenerPrefix(name))?.used === false && !name.endsWith('store.type')
  })
  if (idle.length > 0) {
    findings.push(note(`Apache Kafka obeys ${listed(idle)}, which had no effect so far.`))
  }
  // Samsa takes the authorizers of ZooKeeper's time for the standard one.
  if (config.get('authorizer.class.name') !== '') {
    settings.set('authorizer.class.name', STANDARD_AUTHORIZER)
  }
  nameInterBrokerListener(config, settings)
  findings.push(...nameStores(settings, read), ...loginFindings(settings))
  const profile = profileOf(config, settings)
  const jaasFile = config.get('samsa.jaas.file')
  return {
    settings: new Map([...settings, ...profile]),
    ofProfile: [...profile.keys()],
    jaasFile: jaasFile === null ? undefined : path.resolve(jaasFile),
    findings,
  }
}

/** Samsa speaks to other brokers what their listener speaks. Apache Kafka does so only when it is
 * named: a listener PLAINTEXT that asks for TLS would be spoken to without. Changes `settings`. */
function nameInterBrokerListener(config: BrokerConfig, settings: Map<string, string>): void {
  const name = interBrokerListener(config)
  const protocol = config.listeners.find((listener) => listener.name === name)?.protocol
  if (protocol === undefined || protocol === name) return
  // Apache Kafka refuses the two together.
  settings.delete('security.inter.broker.protocol')
  settings.set('inter.broker.listener.name', name)
}

const TOKEN_SERVER = /(^|\.)sasl\.oauthbearer\.(jwks|token)\.endpoint\.url$/

/** Options of Java. Apache Kafka 4 does not start with a token server that they do not allow. They
 * go before the user's own, which win. */
export function allowedUrls({ settings }: Pick<ApacheSettings, 'settings'>): string[] {
  const urls = [...settings].flatMap(([name, url]) => (TOKEN_SERVER.test(name) ? url.trim() : []))
  const allowed = [...new Set(urls)].filter((url) => url !== '').join(',')
  return allowed === '' ? [] : [`-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${allowed}`]
}

/** Of a properties file; the last of a name counts. */
export function settingsIn(text: string): Map<string, string> {
  return new Map(parseProperties(text).map(({ name, value }) => [name, value]))
}

/** Members that joined with a short session, and groups with short heartbeats, would be refused
 * without these. Empty where the node's own values suit only Apache Kafka's defaults. */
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

/** Samsa knows a store by its content, Apache Kafka by its type. Changes `settings`. */
function nameStores(settings: Map<string, string>, read: ReadFile): Finding[] {
  return [...settings].flatMap(([name, value]) => {
    const [, store, part] = STORE.exec(name) ?? []
    if (store === undefined || value.trim() === '') return []
    if (part === 'location') settings.set(name, path.resolve(value.trim()))
    const bytes = part === 'location' ? read(value.trim()) : Buffer.from(value)
    if (bytes === undefined) return obstacle(`${name} is ${value}, which is not there.`)
    const text = textOf(bytes) ?? ''
    if (!text.includes('-----BEGIN ')) {
      // Java reads both of its formats under either name.
      settings.set(`${store}type`, bytes[0] === DER_SEQUENCE ? 'PKCS12' : 'JKS')
      return []
    }
    settings.set(`${store}type`, 'PEM')
    // Apache Kafka refuses a password for such a store; that of its key is another setting.
    const password = settings.get(`${store}password`)
    const ofKey = store.replace(/keystore\.$/, 'key.password')
    if (password !== undefined && text.includes('ENCRYPTED') && !settings.has(ofKey)) {
      settings.set(ofKey, password)
    }
    settings.delete(`${store}password`)
    if (!/-----BEGIN (RSA|EC|DSA) PRIVATE KEY/.test(text)) return []
    return obstacle(
      `Apache Kafka reads private keys in PKCS#8 only, and that of ${name} is not: ` +
        'openssl pkcs8 -topk8 converts it.',
    )
  })
}

const DER_SEQUENCE = 0x30
const WITHOUT_MECHANISM =
  /^(listener\.name\.[^.]+\.)?sasl\.(jaas\.config|server\.callback\.handler\.class)$/

function loginFindings(settings: Settings): Finding[] {
  return [...settings.keys()]
    .filter((name) => WITHOUT_MECHANISM.test(name))
    .map((name) =>
      obstacle(
        `Apache Kafka ignores ${name}: it reads that key only behind ` +
          'listener.name.LISTENER.MECHANISM., such as listener.name.plaintext.plain.',
      ),
    )
}

const SIGNED_TOKENS =
  /^(listener\.name\.[^.]+\.)oauthbearer\.sasl\.server\.callback\.handler\.class$/

/** Apache Kafka 4.4 and later do not start if signed tokens are accepted from any issuer or for any
 * audience, unless that is allowed explicitly. Its own check of the settings does not notice. */
export function unverifiedClaimFindings(
  settings: Settings,
  finding: (text: string) => Finding,
): Finding[] {
  const missing = [...settings].flatMap(([name, handler]) => {
    const listener = SIGNED_TOKENS.exec(name)?.[1]
    if (listener === undefined || !handler.trim().endsWith('.OAuthBearerValidatorCallbackHandler'))
      return []
    const valueOf = (key: string): string =>
      (
        settings.get(`${listener}oauthbearer.${key}`) ??
        settings.get(listener + key) ??
        settings.get(key) ??
        ''
      ).trim()
    return ['audience', 'issuer'].filter(
      (claim) =>
        valueOf(`sasl.oauthbearer.expected.${claim}`) === '' &&
        valueOf(`sasl.oauthbearer.allow.unverified.${claim}`).toLowerCase() !== 'true',
    )
  })
  return [...new Set(missing)].map((claim) =>
    finding(
      `Apache Kafka 4.4 and later do not start without sasl.oauthbearer.expected.${claim} or ` +
        `sasl.oauthbearer.allow.unverified.${claim}=true.`,
    ),
  )
}

/** The file that Apache Kafka reads. */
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
  const key = (name: string): string => propertyValue(name).replaceAll(/[ =:]/g, '\\$&')
  return settings.map(([name, value]) => `${key(name)}=${propertyValue(value)}\n`).join('')
}

/** Keys in which two files differ. */
export function differingKeys(one: Settings, other: Settings): string[] {
  const names = new Set([...one.keys(), ...other.keys()])
  return [...names].filter((name) => one.get(name)?.trim() !== other.get(name)?.trim())
}
