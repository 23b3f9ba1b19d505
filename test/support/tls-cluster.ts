// A simulated cluster with mutual TLS between its nodes. Nothing is encrypted, but a connection
// succeeds only if each side's certificate is signed by a CA that the other side trusts. The test's
// own clients connect without a certificate.
import { X509Certificate } from 'node:crypto'
import { IncrementalAlterConfigs } from '../../protocol/api/44-incremental-alter-configs.ts'
import * as listenerSecurity from '../../src/broker/listeners/listener-security.ts'
import type { ClusterOptions } from '../../src/simulation/cluster.ts'
import type { Network } from '../../src/net/network.ts'
import type { ServerTls } from '../../src/net/tls-server.ts'
import type { FileSystem } from '../../storage/fs/fs.ts'
import { writeFile } from '../../storage/fs/whole-file.ts'
import { ClusterHarness } from './cluster-harness.ts'
import type { RawLink } from './raw-link.ts'

const SET = [
  'listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL',
  'inter.broker.listener.name=PLAINTEXT',
  'ssl.client.auth=required',
]
const STORES = ['ssl.keystore.location=/own.pem', 'ssl.truststore.location=/trust.pem']

type Files = Readonly<Record<string, string>>

export class TlsCluster extends ClusterHarness {
  /** The current TLS settings of each listener, by port. */
  readonly served = new Map<number, ServerTls>()

  /** Boots all nodes. `filesOf` returns the contents of `/own.pem` and `/trust.pem` for a node. */
  constructor(
    filesOf: (id: number) => Files,
    options: ClusterOptions & { readonly stores?: readonly string[] } = {},
  ) {
    super({
      ...options,
      set: [...SET, ...(options.stores ?? STORES), ...(options.set ?? [])],
      security: () => Promise.resolve(listenerSecurity),
      prepare: (disk, id) => put(disk, filesOf(id)),
    })
    for (let id = 1; id <= (options.nodes ?? 3); id++) this.boot(id)
  }

  override boot(id: number): void {
    super.boot(id)
    const network: Network = this.node(id)!.network
    const [listen, connect] = [network.listen.bind(network), network.connect.bind(network)]
    network.listen = async (address, accept, tls) => {
      if (tls !== undefined) this.served.set(address.port, tls.tls)
      const renew = (changed: ServerTls): void => void this.served.set(address.port, changed)
      return { ...(await listen(address, accept)), renew }
    }
    network.connect = (address, events, connected, client) =>
      connect(address, events, (result) => {
        const server = this.served.get(address.port)
        if (result instanceof Error || server === undefined) return connected(result)
        if (!isSigned(server.chain, client?.trusted)) {
          result.destroy()
          const error = new Error('unable to verify the first certificate')
          return connected(Object.assign(error, { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' }))
        }
        connected(result)
        if (server.clientCertificate === 'required' && !isSigned(client?.chain, server.trusted)) {
          events.ended?.()
        }
      })
  }

  put(id: number, files: Files): void {
    put(this.disk(id)!, files)
  }

  /** Returns the certificate that the listener on this port presents. */
  shown(port: number): string {
    return `${this.served.get(port)!.chain[0]!.trim()}\n`
  }

  /** Sends IncrementalAlterConfigs for one node. A null value deletes the key. */
  async alter(
    id: number,
    values: Readonly<Record<string, string | null>>,
    { link = this.link(id), validateOnly = false }: { link?: RawLink; validateOnly?: boolean } = {},
  ): Promise<{ errorCode: number; errorMessage: string | null }> {
    const configs = Object.entries(values).map(([name, value]) => {
      return { name, value, configOperation: value === null ? 1 : 0 }
    })
    const resources = [{ resourceType: 4, resourceName: `${id}`, configs }]
    const sent = link.send(IncrementalAlterConfigs, 1, { resources, validateOnly })
    await this.until(() => sent.response !== undefined)
    // The response can arrive before the node has applied the new metadata image.
    await this.pass(100)
    const { errorCode, errorMessage } = sent.response!.responses[0]!
    return { errorCode, errorMessage }
  }

  async restart(id: number): Promise<void> {
    await this.stop(id)
    this.boot(id)
    await this.running(id)
  }
}

function put(disk: FileSystem, files: Files): void {
  for (const [path, text] of Object.entries(files)) writeFile(disk, path, Buffer.from(text), true)
}

const verdicts = new Map<string, boolean>()

function isSigned(chain: readonly string[] = [], trusted: readonly string[] = []): boolean {
  const [own] = chain
  return trusted.some((authority) => {
    if (own === undefined) return false
    const verdict =
      verdicts.get(own + authority) ??
      new X509Certificate(own).verify(new X509Certificate(authority).publicKey)
    verdicts.set(own + authority, verdict)
    return verdict
  })
}
