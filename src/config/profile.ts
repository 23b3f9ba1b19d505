// The development profile: defaults for a developer's machine, whereas Apache Kafka's defaults are
// for production. Each key can be overridden individually. `samsa.profile=kafka` disables the
// profile. Its shortcuts are declared in shortcuts.ts.
import type { BrokerValues } from './shortcuts.ts'

/** Defaults for `samsa.container=true`. They take precedence over the profile's defaults. */
export const CONTAINER_VALUES: BrokerValues = {
  // A container's loopback address cannot be reached from outside the container.
  listeners: 'PLAINTEXT://:9092',
  'log.dir': '/data',
}

export const DEVELOPMENT_VALUES: BrokerValues = {
  // Do not expose a development broker to the network, and keep its data out of /tmp, which a
  // reboot may clear.
  listeners: 'PLAINTEXT://localhost:9092',
  'log.dir': './samsa-data',
  'samsa.findings.enable': 'true',
}
