// Computes the current connection limits from the configuration: broker-wide, per listener and per
// client address, and the limits on the connection creation rate.
import { interBrokerListener } from './inter-broker.ts'
import { type ConfigLayers, effectiveValue } from './layers.ts'
import type { BrokerConfig } from './load.ts'

export interface ConnectionLimits {
  readonly total: number
  /** Limits by listener name. A listener without an entry has no limit of its own. */
  readonly perListener: ReadonlyMap<string, number>
  /**
   * Listeners that are exempt from the broker-wide limit: the controller listeners, and the
   * inter-broker listener unless it is the only broker listener.
   */
  readonly internalListeners: ReadonlySet<string>
  readonly defaultPerHost: number
  readonly exceptions: ReadonlyMap<string, number>
  /**
   * The maximum number of connections that may wait for a free slot (socket.listen.backlog.size).
   */
  readonly maxWaiting: number
}

export function connectionLimits(layers: ConfigLayers): ConnectionLimits {
  // Ignore a dynamic value of 0 that was stored before such values were rejected. It would lock out
  // the clients that could undo it. With overrides, a per-IP limit of 0 is a valid allow list.
  const limitOf = (key: 'max.connections' | 'max.connections.per.ip'): number =>
    effectiveValue(layers, key) || layers.broker.get(key)
  const parsed = parsePerIpOverrides(effectiveValue(layers, 'max.connections.per.ip.overrides'))
  const exceptions = typeof parsed === 'string' ? new Map<string, number>() : parsed
  const perIp = 'max.connections.per.ip'
  return {
    total: limitOf('max.connections'),
    perListener: perListenerLimits(layers, 'max.connections'),
    internalListeners: internalListenerNames(layers.broker),
    defaultPerHost: exceptions.size > 0 ? effectiveValue(layers, perIp) : limitOf(perIp),
    exceptions,
    maxWaiting: layers.broker.get('socket.listen.backlog.size'),
  }
}

/**
 * Returns the broker-wide and the per-listener max.connection.creation.rate that apply to
 * `listener`.
 */
export function creationRates(
  layers: ConfigLayers,
  listener: string,
): { readonly brokerRate: number; readonly listenerRate: number } {
  const key = 'max.connection.creation.rate'
  const brokerWide = effectiveValue(layers, key)
  const isInternal = internalListenerNames(layers.broker).has(listener)
  return {
    brokerRate: brokerWide === INT_MAX || isInternal ? Infinity : brokerWide,
    listenerRate: perListenerLimits(layers, key).get(listener) ?? Infinity,
  }
}

/**
 * Returns the listeners that are exempt from broker-wide limits: the controller listeners, and the
 * inter-broker listener unless it is the only broker listener.
 */
function internalListenerNames(config: BrokerConfig): ReadonlySet<string> {
  const own = interBrokerListener(config)
  const brokerListeners = config.listeners.filter(({ isController }) => !isController)
  const internalListeners = config.listeners.filter(
    ({ name, isController }) => isController || (name === own && brokerListeners.length > 1),
  )
  return new Set(internalListeners.map(({ name }) => name))
}

const INT_MAX = 2 ** 31 - 1

/**
 * Returns the per-listener values of `key`. For example, `listener.name.external.max.connections`
 * sets the limit for EXTERNAL.
 */
function perListenerLimits(
  layers: ConfigLayers,
  key: 'max.connections' | 'max.connection.creation.rate',
): ReadonlyMap<string, number> {
  const limits = new Map<string, number>()
  const { broker, clusterOverrides, brokerOverrides } = layers
  for (const layer of [broker.explicit, clusterOverrides, brokerOverrides]) {
    for (const [name, text] of layer) {
      if (!name.startsWith('listener.name.') || !name.endsWith(`.${key}`)) continue
      const listener = name.slice('listener.name.'.length, -key.length - 1)
      if (listener !== '' && !listener.includes('.') && Number(text) > 0) {
        limits.set(listener.toUpperCase(), Number(text))
      }
    }
  }
  return limits
}

/**
 * Parses max.connections.per.ip.overrides into limits by address. Returns an error message for the
 * first entry that is not ADDRESS:COUNT.
 */
export function parsePerIpOverrides(overrides: string): ReadonlyMap<string, number> | string {
  const exceptions = new Map<string, number>()
  for (const entry of overrides.split(',')) {
    if (entry.trim() === '') continue
    // The count follows the last colon, because an IPv6 address contains colons too.
    const match = /^\s*(\S+)\s*:\s*(\d{1,10})\s*$/.exec(entry)
    if (match === null) {
      const problem = `Invalid entry '${entry.trim()}' in max.connections.per.ip.overrides`
      return `${problem}: expected ADDRESS:COUNT.`
    }
    exceptions.set(match[1]!, Number(match[2]))
  }
  return exceptions
}
