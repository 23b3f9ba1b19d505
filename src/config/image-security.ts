// Supports the security variables of the Apache, Confluent and Bitnami container images that are
// not configuration keys: key stores and password files in a secrets directory, and lists of users.
// This file translates them to the variables of the equivalent keys and generates Bitnami's client
// properties files. It reads files through a function that the caller passes in.
import { codeOf } from '../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { readFile } from '../../storage/fs/whole-file.ts'
import {
  type Environment,
  type EnvironmentEntry,
  environmentEntries,
  variableOf,
  withoutIgnored,
} from './environment.ts'
import { textOf } from '../../base/file-text.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { propertyValue } from '../../base/properties.ts'

/**
 * Returns a file's text, an empty string for a binary file, or undefined if the file does not
 * exist.
 */
export type ReadText = (path: string) => string | undefined

export function imageFiles(fs: FileSystem): ReadText {
  return (path) => {
    const bytes = readFile(fs, path)
    return bytes && (textOf(bytes) ?? '')
  }
}

type Variables = Record<string, string | undefined>

/**
 * Returns the environment with the images' security variables translated. Throws a StartFailure
 * whose message contains no secrets.
 */
export function withImageSecurity(environment: Environment, readText: ReadText): Environment {
  const read = withMountErrorHints(readText)
  const variables: Variables = { ...withoutIgnored(environment) }
  takeSecrets(variables, read)
  if (isBitnami(environment)) new BitnamiVariables(variables, read).take()
  // The broker reads this file later, but only here is the remedy known.
  const entries = environmentEntries(variables)
  const jaasFile = entries.findLast(({ name }) => name === 'samsa.jaas.file')
  if (jaasFile && entries.some(usesSasl)) read(jaasFile.value)
  return variables
}

function usesSasl({ name, value }: EnvironmentEntry): boolean {
  return /listeners$|protocol\.map$/.test(name) && value.includes('SASL_')
}

/** Turns the file system's errors into a StartFailure that says how to correct the mount. */
function withMountErrorHints(read: ReadText): ReadText {
  return (path) => {
    try {
      return read(path)
    } catch (error) {
      const code = codeOf(error)
      if (code === '') throw error
      throw usageFailure(`Cannot read ${path}: ${READ_FAILURES[code] ?? `${code}.`}`)
    }
  }
}

const READ_FAILURES: Readonly<Record<string, string>> = {
  EACCES:
    "permission denied. Samsa's image runs as user 1000, and Bitnami's as 1001. Make the file " +
    'readable, or run the container as its owner, as with user: "1001".',
  EISDIR:
    'it is a directory. Docker creates one if the source of a mount does not exist, so check ' +
    'that path.',
}

function isBitnami(environment: Environment): boolean {
  return Object.keys(environment).some((name) => name.startsWith('KAFKA_CFG_'))
}

/** Marks the client properties files that ship with this package and may be regenerated. */
const GENERATED_MARKER = '# In a container the broker writes this file anew at its start'
const VARIABLES_HEADER = '# From the variables of the container:\n'

/**
 * Returns the new contents of producer.properties and consumer.properties, by path. Each consists
 * of the mounted file (or else the packaged one), followed by the client's security settings. A
 * file that is unchanged or lacks GENERATED_MARKER is omitted. Throws StartFailure.
 */
export function bitnamiClientFiles(environment: Environment, read: ReadText): Map<string, string> {
  const files = new Map<string, string>()
  if (!isBitnami(environment)) return files
  const variables: Variables = { ...withoutIgnored(environment) }
  takeSecrets(variables, read)
  const properties = new BitnamiVariables(variables, read).take()
  const lines = Array.from(properties, ([name, value]) => `${name}=${propertyValue(value)}\n`).join(
    '',
  )
  for (const name of ['producer.properties', 'consumer.properties']) {
    const path = FOLDERS[0] + name
    const old = read(path) ?? ''
    if (!old.includes(GENERATED_MARKER)) continue
    const mounted = read(MOUNT_DIRECTORY + name)
    const own =
      mounted === undefined ? old.split(VARIABLES_HEADER)[0]! : `${GENERATED_MARKER}.\n${mounted}\n`
    const text = lines === '' ? own : own + VARIABLES_HEADER + lines
    if (text !== old) files.set(path, text)
  }
  return files
}

/** The directory in which the Apache and Confluent images expect mounted secrets. */
const SECRETS = '/etc/kafka/secrets/'
const STORES = ['KAFKA_SSL_KEYSTORE', 'KAFKA_SSL_TRUSTSTORE']
const PASSWORDS = ['KAFKA_SSL_KEYSTORE', 'KAFKA_SSL_KEY', 'KAFKA_SSL_TRUSTSTORE']

function takeSecrets(variables: Variables, read: ReadText): void {
  for (const store of STORES) {
    const file = takeVariable(variables, `${store}_FILENAME`)
    if (file !== undefined) variables[`${store}_LOCATION`] ??= SECRETS + file
  }
  for (const owner of PASSWORDS) {
    const variable = `${owner}_CREDENTIALS`
    const file = takeVariable(variables, variable)
    if (file === undefined) continue
    const password = read(SECRETS + file)?.replace(/[\r\n]+$/, '')
    if (password !== undefined) variables[`${owner}_PASSWORD`] = password
    else if (variables[`${owner}_PASSWORD`] === undefined && hasTls(variables)) {
      // Do not include the value in the message: it may be the password itself.
      throw usageFailure(
        `${variable} must name a password file in ${SECRETS}, but that file does not exist. ` +
          `Mount the file, or set ${owner}_PASSWORD.`,
      )
    }
  }
}

function hasTls(variables: Variables): boolean {
  const names = ['LISTENERS', 'ADVERTISED_LISTENERS', 'LISTENER_SECURITY_PROTOCOL_MAP']
  return names.some((name) => variables[`KAFKA_${name}`]?.includes('SSL') === true)
}

/**
 * Removes a variable that is not a configuration key and returns its value. An empty value counts
 * as unset.
 */
function takeVariable(variables: Variables, name: string): string | undefined {
  const value = variables[name]
  delete variables[name]
  return value === '' ? undefined : value
}

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required'
/**
 * The directory into which users of Bitnami's image mount their files. FOLDERS lists all
 * directories that the image searches, in order.
 */
const MOUNT_DIRECTORY = '/bitnami/kafka/config/'
const FOLDERS = ['/opt/bitnami/kafka/config/', MOUNT_DIRECTORY]

/** SASL mechanisms, strongest first. */
const MECHANISMS = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN']
/**
 * TLS keys that are copied to the client files, so that tools in the container present the broker's
 * own certificate.
 */
const SHARED_TLS_KEYS = [
  'ssl.key.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.truststore.location',
  'ssl.truststore.password',
]

interface User {
  readonly name: string
  readonly password: string
}

class BitnamiVariables {
  readonly #variables: Variables
  readonly #read: ReadText

  constructor(variables: Variables, read: ReadText) {
    this.#variables = variables
    this.#read = read
  }

  /** Translates Bitnami's variables, and returns the properties that a client needs to connect. */
  take(): Map<string, string> {
    const clients = this.#clients()
    const oldName = this.#takeVariable('CLIENT_LISTENER')
    const clientSettings = {
      listener: this.#takeVariable('CLIENT_LISTENER_NAME') ?? oldName ?? 'CLIENT',
      mechanism: this.#takeVariable('CLIENT_SASL_MECHANISM'),
      user: clients[0],
    }
    const interBrokerUser = this.#user('INTER_BROKER', 'user')
    const controllerUser = this.#user('CONTROLLER', 'controller_user')
    const tls = {
      type: this.#takeVariable('TLS_TYPE') ?? 'JKS',
      trustStore: this.#takeVariable('TLS_TRUSTSTORE_FILE'),
      clientAuth: this.#takeVariable('TLS_CLIENT_AUTH') ?? 'required',
      password: this.#takeVariable('CERTIFICATE_PASSWORD'),
    }
    // Bitnami's image ignores all of these variables if the user mounts a server.properties. Only
    // MOUNTED is checked, because /opt/bitnami/kafka/config always contains this package's own
    // server.properties.
    if (this.#read(`${MOUNT_DIRECTORY}server.properties`) !== undefined) return new Map()
    const protocols = this.#protocols()
    const listeners = [...protocols].filter(([, protocol]) => protocol.startsWith('SASL_'))
    if ([...protocols.values()].some((protocol) => protocol.endsWith('SSL'))) this.#takeStores(tls)
    if (listeners.length > 0) {
      this.#takeUsers(
        listeners.map(([listener]) => listener),
        { clients, interBrokerUser, controllerUser },
      )
    }
    return this.#clientProperties({ ...clientSettings, storeType: tls.type })
  }

  #clientProperties(client: {
    readonly listener: string
    readonly mechanism: string | undefined
    readonly user: User | undefined
    readonly storeType: string
  }): Map<string, string> {
    const protocols = this.#protocols()
    const controllers = this.#key('CONTROLLER_LISTENER_NAMES')?.split(',') ?? []
    for (const name of controllers) protocols.delete(name.trim())
    // If `client.listener` does not exist but all broker listeners use the same protocol, use that
    // protocol.
    const [only, ...others] = new Set(protocols.values())
    const protocol = protocols.get(client.listener) ?? (others.length === 0 ? only : undefined)
    const properties = new Map<string, string>()
    if (protocol !== undefined && protocol !== 'PLAINTEXT')
      properties.set('security.protocol', protocol)
    if ([...protocols.values()].some((one) => one.endsWith('SSL'))) {
      for (const name of SHARED_TLS_KEYS) {
        const value = this.#key(variableOf(name).slice('KAFKA_'.length))
        if (value !== undefined) properties.set(name, value)
      }
      for (const store of ['key', 'trust'])
        properties.set(`ssl.${store}store.type`, client.storeType)
    }
    const enabled = this.#key('SASL_ENABLED_MECHANISMS') ?? ''
    const mechanism = client.mechanism ?? MECHANISMS.find((name) => enabled.includes(name))
    if (protocol?.startsWith('SASL_') === true && mechanism !== undefined) {
      properties.set('sasl.mechanism', mechanism)
      properties.set(
        'sasl.jaas.config',
        loginModule(mechanism === 'PLAIN' ? PLAIN : SCRAM, client.user, []),
      )
    }
    return properties
  }

  /**
   * Returns the contents of the file named by KAFKA_<name>_FILE, or else the value of KAFKA_<name>.
   * Removes both variables.
   */
  #takeVariable(name: string): string | undefined {
    const file = takeVariable(this.#variables, `KAFKA_${name}_FILE`)
    const value = takeVariable(this.#variables, `KAFKA_${name}`)
    return (file === undefined ? undefined : this.#read(file)?.replace(/[\r\n]+$/, '')) ?? value
  }

  #clients(): User[] {
    const list = (text: string): string[] => text.split(/[\s,;]+/).filter((word) => word !== '')
    const oldUser = this.#takeVariable('BROKER_USER')
    const oldPassword = this.#takeVariable('BROKER_PASSWORD')
    const names = list(this.#takeVariable('CLIENT_USERS') ?? oldUser ?? 'user')
    const passwords = list(this.#takeVariable('CLIENT_PASSWORDS') ?? oldPassword ?? 'bitnami')
    if (names.length !== passwords.length) {
      throw usageFailure(
        `KAFKA_CLIENT_USERS lists ${names.length} users, but KAFKA_CLIENT_PASSWORDS lists ` +
          `${passwords.length} passwords. Provide one password for each user.`,
      )
    }
    return names.map((name, i) => ({ name, password: passwords[i]! }))
  }

  #user(role: 'INTER_BROKER' | 'CONTROLLER', defaultName: string): User {
    const name = this.#takeVariable(`${role}_USER`) ?? defaultName
    return { name, password: this.#takeVariable(`${role}_PASSWORD`) ?? 'bitnami' }
  }

  /**
   * Returns the value of a configuration key from its KAFKA_CFG_ variable, or else from its KAFKA_
   * variable.
   */
  #key(name: string): string | undefined {
    return this.#variables[`KAFKA_CFG_${name}`] ?? this.#variables[`KAFKA_${name}`]
  }

  /** Sets a key with the lowest precedence, so that a variable set by the user wins. */
  #set(key: string, value: string): void {
    this.#variables[variableOf(key)] ??= value
  }

  #find(file: string): string | undefined {
    return FOLDERS.map((folder) => folder + file).find((path) => this.#read(path) !== undefined)
  }

  /** Returns the security protocol of each of this node's listeners. */
  #protocols(): Map<string, string> {
    const map = this.#key('LISTENER_SECURITY_PROTOCOL_MAP') ?? ''
    const known = new Map(map.split(',').map((pair) => pair.trim().split(':') as [string, string]))
    const listeners = this.#key('LISTENERS') ?? this.#key('ADVERTISED_LISTENERS') ?? ''
    const names = [...listeners.matchAll(/([\w.-]+):\/\//g)].map((match) => match[1]!)
    return new Map(names.map((name) => [name, known.get(name) ?? name]))
  }

  #takeStores(tls: {
    readonly type: string
    readonly trustStore: string | undefined
    readonly clientAuth: string
    readonly password: string | undefined
  }): void {
    const { type, password } = tls
    this.#set('ssl.client.auth', tls.clientAuth)
    for (const name of Object.keys(this.#variables)) {
      const listener = /^KAFKA_TLS_(\w+)_CLIENT_AUTH$/.exec(name)?.[1]?.toLowerCase()
      if (listener === undefined) continue
      this.#set(
        `listener.name.${listener}.ssl.client.auth`,
        takeVariable(this.#variables, name) ?? 'none',
      )
    }
    const isPem = type.toUpperCase() === 'PEM'
    const suffix = isPem ? 'pem' : 'jks'
    const trust = tls.trustStore ?? this.#find(`certs/kafka.truststore.${suffix}`)
    if (trust !== undefined) this.#set('ssl.truststore.location', trust)
    if (password !== undefined) {
      this.#set('ssl.key.password', password)
      if (!isPem) this.#set('ssl.keystore.password', password)
      if (!isPem) this.#set('ssl.truststore.password', password)
    }
    if (!isPem) {
      const store = this.#find('certs/kafka.keystore.jks')
      this.#set('ssl.keystore.location', store ?? `${FOLDERS[1]}certs/kafka.keystore.jks`)
      return
    }
    const [key, chain] = ['key', 'pem'].map((ending) =>
      this.#find(`certs/kafka.keystore.${ending}`),
    )
    if (key === undefined || chain === undefined) {
      throw usageFailure(
        'KAFKA_TLS_TYPE=PEM requires both kafka.keystore.pem and kafka.keystore.key. Mount ' +
          `them in ${FOLDERS[1]}certs.`,
      )
    }
    this.#set('ssl.keystore.key', this.#read(key)!)
    this.#set('ssl.keystore.certificate.chain', this.#read(chain)!)
  }

  #takeUsers(
    listeners: readonly string[],
    users: {
      readonly clients: readonly User[]
      readonly interBrokerUser: User
      readonly controllerUser: User
    },
  ): void {
    const { clients, interBrokerUser, controllerUser } = users
    const enabled = this.#key('SASL_ENABLED_MECHANISMS') ?? 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512'
    const jaasFile = this.#find('kafka_jaas.conf')
    const scram = new Set<string>()
    this.#set('sasl.enabled.mechanisms', enabled)
    for (const listener of listeners) {
      const isController = this.#key('CONTROLLER_LISTENER_NAMES')?.split(',').includes(listener)
      const isInterBroker = listener === (this.#key('INTER_BROKER_LISTENER_NAME') ?? 'INTERNAL')
      const mechanism = this.#key('SASL_MECHANISM_CONTROLLER_PROTOCOL') ?? 'PLAIN'
      const prefix = `listener.name.${listener.toLowerCase()}`
      if (isController) this.#set(`${prefix}.sasl.enabled.mechanisms`, mechanism)
      const own = isController ? controllerUser : isInterBroker ? interBrokerUser : undefined
      const all = [...(isController ? [] : clients), ...(own === undefined ? [] : [own])]
      for (const name of (isController ? mechanism : enabled).split(',').map((one) => one.trim())) {
        if (name.startsWith('SCRAM')) {
          for (const user of all) scram.add(`${name}=[name=${user.name},password=${user.password}]`)
        }
        if (jaasFile !== undefined) continue
        const key = `${prefix}.${name.toLowerCase()}.sasl.jaas.config`
        this.#set(
          key,
          name === 'PLAIN' ? loginModule(PLAIN, own, all) : loginModule(SCRAM, own, []),
        )
      }
    }
    if (jaasFile !== undefined) this.#set('samsa.jaas.file', jaasFile)
    if (scram.size > 0) this.#set('samsa.scram.users', [...scram].join(' '))
  }
}

/**
 * Builds a JAAS login module entry. `own` is the user that this node or client authenticates as.
 */
function loginModule(name: string, own: User | undefined, users: readonly User[]): string {
  const options = [
    ...(own === undefined
      ? []
      : [`username=${quoted(own.name)}`, `password=${quoted(own.password)}`]),
    ...users.map((user) => `user_${user.name}=${quoted(user.password)}`),
  ]
  return `${[name, ...options].join(' ')};`
}

function quoted(text: string): string {
  return `"${text.replace(/[\\"]/g, '\\$&')}"`
}
