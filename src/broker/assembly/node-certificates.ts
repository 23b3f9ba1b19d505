// The certificates that a node shows and trusts, for each listener that it has or connects to. They
// follow AlterConfigs and the files. Stores that are refused leave those in use in place, with one
// line in the log. It opens no connection: listeners and ways to other nodes ask it.
import type { X509Certificate } from 'node:crypto'
import { controllerListener, interBrokerListener, isAlone } from '../../config/inter-broker.ts'
import { type ConfigLayers, type Overrides } from '../../config/layers.ts'
import { listenerPrefix, listenerValues } from '../../config/listener-values.ts'
import type { Certificates } from '../handlers/node.ts'
import type { ServerTls } from '../../net/tls-server.ts'
import {
  lapseOf,
  meetingFault,
  nameFault,
  ownCertificate,
} from '../../security/certificate-change.ts'
import { outdatedPart } from '../../security/certificate-strength.ts'
import { type ReadFile, storeReader } from '../../security/configured-stores.ts'
import {
  listenerStamp,
  type ListenerTls,
  nodeTls,
  serverTls,
  startingTls,
} from '../../security/listener-tls.ts'
import { StoreError } from '../../security/stores.ts'
import type { Surroundings } from './surroundings.ts'

/** Files are compared by content: tools that replace them keep times, or exchange a link above. */
const FILE_CHECK_MS = 2000

/** A text of these keys counts before the file of the other one. */
const TEXT_AND_FILE = [
  ['ssl.keystore.key', 'ssl.keystore.location'],
  ['ssl.truststore.certificates', 'ssl.truststore.location'],
] as const

interface Held {
  inUse: ListenerTls
  /** Of `inUse`, parsed once for the checks of its dates. */
  own: X509Certificate | undefined
  /** Of the keys and files from which `found` was read. */
  stamp: string
  /** Not `inUse` while it is refused. */
  found: ListenerTls | StoreError
  /** The last reason that the log was told. */
  refusal: string | undefined
  readonly watchers: ((tls: ServerTls) => void)[]
}

export class NodeCertificates implements Certificates {
  readonly #on: Surroundings
  readonly #read: ReadFile
  /** By listener name in upper case. */
  readonly #held = new Map<string, Held>()
  #layers: ConfigLayers

  /** `layers` holds what AlterConfigs had changed before this start. */
  constructor(on: Surroundings, layers: ConfigLayers) {
    this.#on = on
    this.#read = storeReader(on.configFiles ?? on.fs)
    this.#layers = layers
  }

  /** Returns a function that gives the listener's settings of that moment. The first call for a
   * listener reads its stores, and throws StoreError. */
  of(listener: string): () => ListenerTls {
    const name = listener.toUpperCase()
    const held = this.#held.get(name) ?? this.#first(name)
    return () => held.inUse
  }

  watch(listener: string, renew: (tls: ServerTls) => void): void {
    const held = this.#held.get(listener)
    if (held === undefined) return
    held.watchers.push(renew)
    renew(serverTls(held.inUse))
  }

  follow(layers: ConfigLayers): void {
    const { brokerOverrides, clusterOverrides } = this.#layers
    if (
      layers.brokerOverrides === brokerOverrides &&
      layers.clusterOverrides === clusterOverrides
    ) {
      return
    }
    this.#layers = layers
    this.#refresh()
  }

  changeFault(after: Overrides, names: readonly string[]): string | undefined {
    // A trust store may have been replaced a moment ago.
    this.#refresh()
    const layers = { ...this.#layers, brokerOverrides: after }
    for (const name of this.#listenersOf(names)) {
      const { inUse } = this.#held.get(name)!
      const next = this.#load(name, layers)
      const fault =
        hiddenFault(name, layers, names) ??
        (next instanceof StoreError
          ? next.message
          : (this.#stepFault(name, inUse, next) ?? this.#fault(name, inUse, next)))
      if (fault !== undefined) return `The listener ${name} cannot take this change: ${fault}.`
    }
    return undefined
  }

  concerns(names: readonly string[]): boolean {
    return this.#listenersOf(names).length > 0
  }

  #listenersOf(keys: readonly string[]): string[] {
    return [...this.#held.keys()].filter((name) =>
      keys.some((key) => key.startsWith('ssl.') || key.startsWith(`${listenerPrefix(name)}ssl.`)),
    )
  }

  #first(name: string): Held {
    const stamp = this.#stamp(name)
    const { tls: inUse, passedOver } = startingTls(this.#layers, name, this.#read)
    const [found, refusal] = [passedOver ?? inUse, passedOver?.message]
    if (refusal !== undefined) {
      this.#on.log.warn(`${name} starts without a store of AlterConfigs: ${refusal}`)
    }
    const held = { inUse, own: ownCertificate(inUse), stamp, found, refusal, watchers: [] }
    if (this.#held.size === 0) this.#checkFilesLater()
    this.#held.set(name, held)
    this.#warnIfOutdated(name, inUse)
    this.#warnIfLapsed(name, held)
    return held
  }

  #checkFilesLater(): void {
    const { clock, deadlines } = this.#on
    deadlines.set(clock.monotonic() + FILE_CHECK_MS, () => {
      this.#checkFilesLater()
      this.#refresh()
      for (const [name, held] of this.#held) this.#warnIfLapsed(name, held)
    })
  }

  #refresh(): void {
    for (const [name, held] of this.#held) {
      const stamp = this.#stamp(name)
      if (stamp !== held.stamp) {
        held.stamp = stamp
        held.found = this.#load(name, this.#layers)
      }
      const { inUse, found } = held
      if (found === inUse) continue
      // Asked again each time: a certificate may become valid.
      const refusal = found instanceof StoreError ? found.message : this.#fault(name, inUse, found)
      if (refusal !== undefined && refusal !== held.refusal) {
        this.#on.log.warn(`${name} keeps its key store and trust store: ${refusal}`)
      }
      held.refusal = refusal
      if (refusal === undefined && !(found instanceof StoreError)) this.#take(name, held, found)
    }
  }

  #take(name: string, held: Held, next: ListenerTls): void {
    const isSame = JSON.stringify(next) === JSON.stringify(held.inUse)
    held.inUse = next
    if (isSame) return
    held.own = ownCertificate(next)
    for (const renew of held.watchers) renew(serverTls(next))
    this.#on.log.info(`${name} has new TLS settings for new connections`)
    this.#warnIfOutdated(name, next)
  }

  /** For every change. Between nodes the new stores have to fit each other; stores that did not
   * before are of nodes that differ, and say nothing of them. */
  #fault(name: string, inUse: ListenerTls, next: ListenerTls): string | undefined {
    const { config, clock } = this.#on
    const value = listenerValues(this.#layers, name)
    const dnChanges = value('ssl.allow.dn.changes')
    const fault = nameFault(inUse, next, { dnChanges, sanChanges: value('ssl.allow.san.changes') })
    const isBetweenNodes = [controllerListener(config), interBrokerListener(config)].includes(name)
    if (fault !== undefined || !isBetweenNodes || isAlone(config)) return fault
    const stranger = meetingFault(next, next, clock.now())
    if (stranger === undefined || meetingFault(inUse, inUse, clock.now()) !== undefined) {
      return undefined
    }
    return `nodes with the new stores would not accept each other: ${stranger}`
  }

  /** For AlterConfigs, which changes one broker while the others keep what they have. */
  #stepFault(name: string, inUse: ListenerTls, next: ListenerTls): string | undefined {
    if (inUse.trusted === undefined && next.trusted !== undefined) {
      return 'it was started without a trust store, and gets one only by a restart'
    }
    if (name !== interBrokerListener(this.#on.config)) return undefined
    const now = this.#on.clock.now()
    const fault = meetingFault(inUse, next, now) ?? meetingFault(next, inUse, now)
    // A certificate that has expired can be replaced.
    if (fault === undefined || meetingFault(inUse, inUse, now) !== undefined) return undefined
    return `brokers with the old stores and the new ones would not accept each other: ${fault}`
  }

  #load(name: string, layers: ConfigLayers): ListenerTls | StoreError {
    try {
      return nodeTls(layers, name, this.#read)
    } catch (error) {
      if (error instanceof StoreError) return error
      throw error
    }
  }

  #stamp(name: string): string {
    return listenerStamp(listenerValues(this.#layers, name), this.#read)
  }

  /** It is served all the same, as by Apache Kafka. Clients that refuse it do not say why. */
  #warnIfLapsed(name: string, { own }: Held): void {
    const lapse = own && lapseOf(own, this.#on.clock.now())
    if (lapse === undefined) return
    this.#on.notices.once(`${name} shows a certificate that clients refuse: ${lapse}`)
  }

  #warnIfOutdated(name: string, { chain = [], trusted = [] }: ListenerTls): void {
    const outdated = [...chain, ...trusted].map(outdatedPart).find((part) => part !== undefined)
    if (outdated === undefined) return
    this.#on.notices.once(
      `${name}: ${outdated}, which clients on OpenSSL may refuse. While its stores hold such a ` +
        'certificate, this listener accepts SHA-1 and keys of 1024 bits, as Java does',
    )
  }
}

/** The change would name a file that is never read, or hide the one in use. */
function hiddenFault(
  listener: string,
  layers: ConfigLayers,
  names: readonly string[],
): string | undefined {
  const value = listenerValues(layers, listener)
  const both = TEXT_AND_FILE.find(
    (keys) =>
      keys.every((key) => value(key) !== null) &&
      keys.some((key) => names.includes(listenerPrefix(listener) + key)),
  )
  return both && `${both.join(' and ')} cannot both be set`
}
