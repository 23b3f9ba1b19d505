// Resolves a broker key for one listener. `listener.name.<listener>.<key>` takes precedence over
// `<key>`. For SASL, `listener.name.<listener>.<mechanism>.<key>` takes precedence over both
// (KIP-103, KIP-226).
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
    const mechanismValue =
      mechanism === undefined ? undefined : textOf(`${prefix}${mechanism.toLowerCase()}.${name}`)
    // Do not fall back to a sasl.jaas.config without the mechanism prefix here, because the JAAS
    // file takes precedence over it.
    if (name === 'sasl.jaas.config' && mechanism !== undefined) {
      return (mechanismValue ?? null) as BrokerValue<typeof name>
    }
    // A SASL_SSL listener asks for a client certificate only if the key is set with the listener's
    // prefix.
    const needsListenerPrefix =
      name === 'ssl.client.auth' && broker.protocols.get(listener.toUpperCase()) === 'SASL_SSL'
    const text =
      mechanismValue ?? textOf(prefix + name) ?? (needsListenerPrefix ? 'none' : undefined)
    if (text === undefined) return effectiveValue(layers, name)
    const parsed = parseLenient(brokerKey(name)!, text)
    // A stored value that no longer parses counts as unset.
    return typeof parsed === 'string'
      ? effectiveValue(layers, name)
      : (parsed.value as BrokerValue<typeof name>)
  }
}
