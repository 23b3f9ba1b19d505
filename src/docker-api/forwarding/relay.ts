// A real container that holds a served container's place in the engine's networks. It passes
// connections over its standard streams, so it needs no published port, mount or route to the host.
//
// A relay carries at most 512 connections (see tunnel.ts).
import type { Clock } from '../../../base/clock.ts'
import { RestError } from '../../net/rest/exchange.ts'
import type { Container, NetworkPresence } from '../container.ts'
import { type Fields, objectIn, parseFields, textIn } from '../json-fields.ts'
import { inlineProgram } from './inline-program.ts'
import { bodyOf, jsonRequest, messageIn, type RealEngine } from './real-engine.ts'
import { RelayLink } from './relay-link.ts'
import { createFrameCodec, multiplexer, relayMain } from './tunnel.ts'
import type { Watchdog } from './watchdog.ts'

export interface RelaySettings {
  readonly real: RealEngine
  readonly watchdog: Watchdog
  readonly clock: Clock
  readonly relayImage: string
  readonly notify: (message: string) => void
  /** Cancels a pull when the command has exited. */
  readonly signal: AbortSignal
}

export const RELAY_LABEL = 'samsa.relay'
/** These networks do not resolve aliases. */
const DEFAULT_NETWORKS = new Set(['bridge', 'podman', 'none'])
const PULL_TIMEOUT_MS = 600_000

export class Relay implements NetworkPresence {
  readonly #settings: RelaySettings
  readonly #container: Container
  readonly #joinedNetworks = new Set<string>()
  #endpoints: Fields = {}
  #id: string | undefined
  #link: RelayLink | undefined

  constructor(settings: RelaySettings, container: Container) {
    this.#settings = settings
    this.#container = container
  }

  addressIn(network: string): string | undefined {
    return textIn(objectIn(this.#endpoints, network), 'IPAddress') || undefined
  }

  async update(): Promise<void> {
    const { real, relayImage } = this.#settings
    const { aliases, spec } = this.#container
    try {
      for (const network of aliases.keys()) {
        if (DEFAULT_NETWORKS.has(network) || this.#joinedNetworks.has(network)) continue
        if (this.#id === undefined) await this.#start(network)
        else
          await this.#postNetworkAction(network, 'connect', {
            EndpointConfig: this.#endpoint(network),
          })
        this.#joinedNetworks.add(network)
      }
      for (const network of this.#joinedNetworks) {
        if (aliases.has(network)) continue
        await this.#postNetworkAction(network, 'disconnect', {})
        this.#joinedNetworks.delete(network)
      }
      if (this.#id === undefined) return
      const json = parseFields(await real.call('GET', `/containers/${this.#id}/json`), 'response')
      this.#endpoints = objectIn(objectIn(json, 'NetworkSettings'), 'Networks')
    } catch (error) {
      const hint =
        this.#joinedNetworks.size > 0
          ? ''
          : ` The relay needs an image with Node.js: pull ${relayImage}, or pass --relay-image.`
      const reason = (error as Error).message.replace(/\.$/, '')
      throw new RestError(
        500,
        `Samsa cannot connect ${spec.image.name} to its network: ${reason}.${hint}`,
      )
    }
  }

  async close(): Promise<void> {
    this.#link?.close()
    this.#endpoints = {}
    if (this.#id === undefined) return
    // After a failure, the watchdog tries again at the end of the run, and reports the result.
    await this.#settings.real.call('DELETE', `/containers/${this.#id}?force=1&v=1`).catch(() => '')
  }

  async #start(network: string): Promise<void> {
    const { real, watchdog, clock, notify } = this.#settings
    const { id, spec } = this.#container
    await this.#pullIfMissing()
    const url = `/containers/create?name=samsa-relay-${id.slice(0, 12)}`
    const request = jsonRequest('POST', url, this.#definition(network))
    const created = await watchdog.create({ kind: 'containers', request, labels: [] })
    this.#id = textIn(parseFields(bodyOf(created), 'response'), 'Id')
    // Attach first, because earlier output would be lost.
    const link = new RelayLink(await real.attach(this.#id), clock, (problem) => {
      notify(`The relay for ${spec.image.name} ${problem}`)
    })
    this.#link = link
    await real.call('POST', `/containers/${this.#id}/start`)
    await link.ready()
    await this.#container.network.relayThrough({
      hostname: this.#container.hostname,
      expose: (port, hostPort) => link.expose(port, hostPort),
    })
  }

  async #pullIfMissing(): Promise<void> {
    const { real, relayImage, notify, signal } = this.#settings
    if ((await real.send({ method: 'GET', url: `/images/${relayImage}/json` })).status !== 404)
      return
    notify(`Pulling ${relayImage}, through which other containers reach Kafka.`)
    // Without a tag, Docker would pull all tags.
    const tagged = /:[^/]+$/.test(relayImage) ? relayImage : `${relayImage}:latest`
    const url = `/images/create?fromImage=${encodeURIComponent(tagged)}`
    const pulled = await real.send({ method: 'POST', url }, { timeoutMs: PULL_TIMEOUT_MS, signal })
    const last = bodyOf(pulled).trim().split('\n').at(-1)!
    if (last.includes('"error"')) throw new Error(messageIn(last))
  }

  #definition(network: string): object {
    return {
      Image: this.#settings.relayImage,
      Entrypoint: ['node'],
      Cmd: ['-e', inlineProgram(relayMain, ['node:net', createFrameCodec, multiplexer])],
      User: '65534:65534',
      Labels: { [RELAY_LABEL]: this.#container.id },
      Healthcheck: { Test: ['NONE'] },
      OpenStdin: true,
      StdinOnce: true,
      AttachStdin: true,
      AttachStdout: true,
      AttachStderr: true,
      HostConfig: {
        NetworkMode: network,
        ReadonlyRootfs: true,
        CapDrop: ['ALL'],
        SecurityOpt: ['no-new-privileges'],
        // The engine would otherwise store all traffic as the container's log.
        LogConfig: { Type: 'none' },
      },
      NetworkingConfig: { EndpointsConfig: { [network]: this.#endpoint(network) } },
    }
  }

  #endpoint(network: string): object {
    return { Aliases: this.#container.namesIn(network) }
  }

  async #postNetworkAction(network: string, action: string, fields: object): Promise<void> {
    const url = `/networks/${encodeURIComponent(network)}/${action}`
    await this.#settings.real.call('POST', url, { Container: this.#id, ...fields })
  }
}
