// A broker key as one listener sees it: `listener.name.<listener>.<key>` counts before `<key>`, and
// for SASL `listener.name.<listener>.<mechanism>.<key>` before both (KIP-103, KIP-226).
import { type BrokerKeyName, type BrokerValue, brokerKey } from './keys/index.ts'
import { type ConfigLayers, effectiveValue } from './layers.ts'
import { parseLenient } from './value.ts'

export type ListenerValue = <Name extends BrokerKeyName>(
  name: Name,
  mechanism?: string,
) => BrokerValue<Name>

export function listenerPrefix(listener: string): string {
  return `listener.name.${listener.toLowerCase()}.`
}

export function listenerValues(layers: ConfigLayers, listener: string): ListenerValue {
  const prefix = listenerPrefix(listener)
  const { brokerOverrides, clusterOverrides, broker } = layers
  const textOf = (name: string): string | undefined =>
    brokerOverrides.get(name) ?? clusterOverrides.get(name) ?? broker.explicit.get(name)
  return (name, mechanism) => {
    const ofMechanism =
      mechanism === undefined ? undefined : textOf(`${prefix}${mechanism.toLowerCase()}.${name}`)
    // A login module without a mechanism is not that of each one: the JAAS file goes before it.
    if (name === 'sasl.jaas.config' && mechanism !== undefined) {
      return (ofMechanism ?? null) as BrokerValue<typeof name>
    }
    // On SASL_SSL only the listener's own key asks for a certificate beside the login.
    const isLoginEnough =
      name === 'ssl.client.auth' && broker.protocols.get(listener.toUpperCase()) === 'SASL_SSL'
    const text = ofMechanism ?? textOf(prefix + name) ?? (isLoginEnough ? 'none' : undefined)
    if (text === undefined) return effectiveValue(layers, name)
    const parsed = parseLenient(brokerKey(name)!, text)
    // A stored value that no longer parses counts as not set.
    return typeof parsed === 'string'
      ? effectiveValue(layers, name)
      : (parsed.value as BrokerValue<typeof name>)
  }
}
