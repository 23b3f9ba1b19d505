// `samsa start --mqtt-host`: the addresses for devices, and the warning about an open port.
import { isIP } from 'node:net'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Guard } from '../../addons/mqtt/port/guard.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { isLoopback } from '../../net/open-port.ts'
import type { Machine } from '../process/machine.ts'
import { isWildcard } from '../shared/servers/rest-ports.ts'

const NO_CREDENTIALS = { username: undefined, password: undefined, peerCertificate: undefined }

/** Throws StartFailure. An empty value, as from an unset variable, must not open all interfaces. */
export function parseMqttHost(text: string | undefined): string | undefined {
  const host = text?.replace(/^\[(.*)\]$/, '$1').toLowerCase()
  // The resolver would complete a number, or an address with too few parts, to an IPv4 address.
  if (host === undefined || isIP(host) !== 0 || /^(?![\d.]+$)[\w.-]+$/.test(host)) return host
  throw usageFailure(
    `Invalid value '${text}' for --mqtt-host: expected an address of this machine without a ` +
      'port, or 0.0.0.0 for all of them.',
  )
}

/** Returns the hosts for devices. The list is empty only if the option has not opened the port. */
export function deviceHosts(host: string | undefined, machine: Machine): string[] {
  if (host === undefined || isLoopback(host)) return []
  if (!isWildcard(host)) return [host]
  const names = machine.names().filter((name) => !isLoopback(name))
  const addresses = names.filter(
    (name) => /^[\d.]+$/.test(name) || (host === '::' && name.includes(':')),
  )
  // A machine without an address may join a network later.
  return addresses.length > 0 ? addresses : [names[0] ?? host]
}

/** Returns a warning if devices at these URLs need neither a password nor a client certificate. */
export function exposureWarning(
  urls: readonly string[],
  guard: Guard | undefined,
  config: BrokerConfig,
): string | undefined {
  if (urls.length === 0 || guard?.tls?.tls.clientCertificate === 'required') return undefined
  if (guard !== undefined && guard.identify(NO_CREDENTIALS) === undefined) return undefined
  const limit = config.get('authorizer.class.name')
    ? ', as far as the ACLs of User:ANONYMOUS allow'
    : ''
  return (
    `Devices need no password at ${urls.join(', ')}. Anyone on the network can publish and ` +
    `subscribe${limit}. To require a password, see docs/add-ons/mqtt-port.md.`
  )
}
