// Settings that Samsa and Apache Kafka share in the benchmark, so that both do the same work with
// the same durability. Topics are kept small, because otherwise the benchmark would measure the
// page cache.

export const SETTINGS: Readonly<Record<string, string>> = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
  'log.segment.delete.delay.ms': '200',
  'log.initial.task.delay.ms': '500',
}

/** An additional listener that uses TLS. */
export interface TlsListener {
  readonly port: number
  /** The path of a PEM file with the key and certificate. */
  readonly keystore: string
}

/**
 * Returns the broker settings that add the TLS listener to these listeners, or none without `tls`.
 */
export function withTls(
  listeners: string,
  protocols: string,
  tls: TlsListener | undefined,
): Readonly<Record<string, string>> {
  if (tls === undefined) return {}
  const own = `TLS://localhost:${tls.port}`
  const forClients = listeners.replace(/,CONTROLLER:.*$/, '')
  return {
    listeners: `${listeners},${own}`,
    'advertised.listeners': `${forClients},${own}`,
    'listener.security.protocol.map': `${protocols},TLS:SSL`,
    'listener.name.tls.ssl.keystore.type': 'PEM',
    'listener.name.tls.ssl.keystore.location': tls.keystore,
  }
}

/** A suspended broker can be paused for longer than the default broker session timeout. */
export const STOPPABLE: Readonly<Record<string, string>> = {
  'broker.session.timeout.ms': '3600000',
}

/** Opening or closing ten thousand logs can take this long. */
export const START_MS = 300_000
export const STOP_MS = 300_000

/** The configuration of every topic that receives load. */
export const TOPIC_SETTINGS: Readonly<Record<string, string>> = {
  'segment.bytes': String(256 << 20),
  'retention.bytes': String(4 * 2 ** 30),
  'file.delete.delay.ms': '1000',
}
