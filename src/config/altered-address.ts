// Dynamic updates of advertised.listeners, which Samsa allows only in a container. Older
// Testcontainers modules learn the published port after the broker has started, and then set it
// with kafka-configs. Apache Kafka allowed this update until it dropped ZooKeeper.
import type { ConfigLayers } from './layers.ts'
import { advertisedEndpoints, type Endpoint } from './listeners.ts'
import { StartFailure } from '../../base/start-failure.ts'

const KEY = 'advertised.listeners'

/**
 * Returns the dynamically set advertised address of `listener`, or undefined if there is none. Such
 * an address applies only in a container (samsa.container).
 */
export function alteredAddress(layers: ConfigLayers, listener: string): Endpoint | undefined {
  const text = layers.brokerOverrides.get(KEY)
  if (text === undefined || !layers.broker.get('samsa.container')) return undefined
  // A value stored before a restart with different listeners may name a listener that no longer
  // exists.
  if (validateAdvertisedListeners(layers, text) !== undefined) return undefined
  return advertisedEndpoints(text.split(','), layers.broker.listeners).get(listener)
}

/** Returns true if `name` is advertised.listeners and this broker may update it dynamically. */
export function mayAlterAddress({ broker }: ConfigLayers, name: string): boolean {
  return name === KEY && broker.get('samsa.container')
}

/** Returns an error message if `text` is not a valid advertised.listeners for this broker. */
export function validateAdvertisedListeners(
  { broker }: ConfigLayers,
  text: string,
): string | undefined {
  try {
    advertisedEndpoints(text.split(','), broker.listeners)
    return undefined
  } catch (error) {
    if (error instanceof StartFailure) return error.message
    throw error
  }
}
