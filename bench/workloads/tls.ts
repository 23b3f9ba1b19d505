// Measures the overhead of TLS. Each run produces or consumes the same records twice, in plaintext
// and over TLS, on a broker with both listeners. The goal applies to the ratio of the two
// throughputs, not to their absolute values.
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { systemClock } from '../../base/clock.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'
import type { Cluster } from '../../test/e2e/apache-kafka/cluster.ts'
import { stablePort } from '../../test/support/port.ts'
import { countLoad, figuresOf, type Load, runLoad } from '../method/load.ts'
import { createTopics, removeTopics } from '../method/raw.ts'
import { type TlsListener, TOPIC_SETTINGS } from '../servers/settings.ts'
import type { PeerName, Row, Size, Target, Workload } from '../workload.ts'
import { unknownSteal } from './shapes.ts'

interface Server {
  readonly cluster: Cluster
  /** The same broker, addressed through its TLS port. */
  readonly encrypted: Cluster
  /** The librdkafka properties for TLS. */
  readonly properties: Readonly<Record<string, string>>
}

type Mode = 'produce' | 'consume'

function comparing(mode: Mode): Workload {
  const servers = new Map<PeerName, Server>()
  const load = (topic: string, size: Size, how: Mode): Load => {
    const options = { topic, records: size['records']!, ...(how === 'produce' && { bytes: 1000 }) }
    return { program: 'clients', mode: how, options }
  }
  /** Runs the load in plaintext and then over TLS. For consuming, the records are written first. */
  const both = async (target: Target, size: Size) => {
    const { cluster, encrypted, properties } = servers.get(target.peer)!
    const topics = [target.topic(), target.topic()] as const
    await createTopics(cluster.bootstrap, topics, { partitions: 1, settings: TOPIC_SETTINGS })
    if (mode === 'consume') {
      for (const topic of topics) await runLoad(cluster, load(topic, size, 'produce'))
    }
    const bytes = mode === 'produce' ? size['records']! * 1000 : 0
    const plain = await countLoad(cluster, load(topics[0], size, mode), bytes)
    const over = { ...load(topics[1], size, mode), properties }
    const tls = await countLoad(encrypted, over, bytes)
    await removeTopics(cluster, topics)
    return { plain: figuresOf(plain), tls: figuresOf(tls) }
  }
  return {
    name: `${mode}-tls`,
    answers: `How much does TLS slow down ${mode === 'produce' ? 'producing' : 'consuming'}?`,
    peers: ['samsa', 'apache'],
    isFresh: true,
    rows: rowsOf(mode),
    full: { rounds: 5, otherRounds: 0, size: { records: 500_000 }, seconds: 150 },
    async prepare(target, size) {
      const { listener, authority } = await certificateFiles()
      const cluster = await (await target.place(listener)).start()
      servers.set(target.peer, {
        cluster,
        encrypted: { ...cluster, bootstrap: { host: 'localhost', port: listener.port } },
        properties: { 'security.protocol': 'ssl', 'ssl.ca.location': authority },
      })
      // Warm up both code paths, because a broker's first runs mostly measure its JIT compiler.
      await both(target, size)
      await both(target, size)
    },
    async measure(target, size) {
      const { plain, tls } = await both(target, size)
      const share = tls['mbPerSecond']! / plain['mbPerSecond']!
      const cpu = tls['cpuPerGb']! / plain['cpuPerGb']!
      return { figures: { ...tls, share, cpu }, steal: unknownSteal }
    },
  }
}

function rowsOf(mode: Mode): readonly Row[] {
  const what = `${mode === 'produce' ? 'Produce' : 'Consume'} over TLS`
  return [
    {
      figure: 'share',
      what: `${what}: throughput relative to plaintext`,
      unit: 'ratio',
      better: 'more',
      digits: 2,
      goal: { ratioAtLeast: 1 },
    },
    { figure: 'mbPerSecond', what: `${what}: throughput`, unit: 'MB/s', better: 'more', digits: 0 },
    {
      figure: 'cpu',
      what: `${what}: broker CPU relative to plaintext`,
      unit: 'ratio',
      better: 'less',
      digits: 2,
    },
    { figure: 'cpuPerGb', what: `${what}: broker CPU`, unit: 's/GB', better: 'less' },
  ]
}

async function certificateFiles(): Promise<{ listener: TlsListener; authority: string }> {
  const port = await stablePort()
  const made = ownCertificates(['localhost'], systemClock().now())
  const at = (name: string): string => path.join(tmpdir(), `bench-tls-${port}-${name}.pem`)
  writeFileSync(at('broker'), made.broker)
  writeFileSync(at('authority'), made.caCertificate)
  return { listener: { port, keystore: at('broker') }, authority: at('authority') }
}

export const produceTls = comparing('produce')
export const consumeTls = comparing('consume')
