// The development profile: defaults for a developer's machine, whereas Apache Kafka's defaults are
// for production. Each key can be overridden individually. `samsa.profile=kafka` disables the
// profile.
import type { BrokerKeyName } from './keys/index.ts'

/** Defaults for `samsa.container=true`. They take precedence over the profile's defaults. */
export const CONTAINER_VALUES: Partial<Record<BrokerKeyName, string>> = {
  // A container's loopback address cannot be reached from outside the container.
  listeners: 'PLAINTEXT://:9092',
  'log.dir': '/data',
}

export const DEVELOPMENT_VALUES: Partial<Record<BrokerKeyName, string>> = {
  // Do not expose a development broker to the network, and keep its data out of /tmp, which a
  // reboot may clear.
  listeners: 'PLAINTEXT://localhost:9092',
  'log.dir': './samsa-data',
  // The first Metadata response for a new topic includes its leader, so that the first send does
  // not fail.
  'samsa.auto.create.wait': 'true',
  'samsa.findings.enable': 'true',
  // With Kafka's default, every new group would wait three seconds before its first rebalance.
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '100',
  'group.consumer.heartbeat.interval.ms': '500',
  'group.consumer.min.heartbeat.interval.ms': '500',
  'group.consumer.assignment.interval.ms': '0',
  'group.share.heartbeat.interval.ms': '500',
  'group.share.min.heartbeat.interval.ms': '500',
  'group.share.assignment.interval.ms': '0',
  'group.streams.heartbeat.interval.ms': '500',
  'group.streams.min.heartbeat.interval.ms': '500',
  'group.streams.assignment.interval.ms': '0',
  'group.streams.initial.rebalance.delay.ms': '0',
}
