// Divides the Docker API between Samsa and the user's engine. Samsa keeps the requests about the
// images that it replaces, and the engine gets all others.
import { composeRejection, isFromCompose } from '../compose.ts'
import { parseContainerSpec } from '../container-spec.ts'
import { dockerApi, pulledImage } from '../docker-routes.ts'
import type { DockerResponse, DockerRequest, RequestHead } from '../docker-server.ts'
import type { Engine } from '../engine.ts'
import { presentLabels } from '../filters.ts'
import { findImage, type Image } from '../images.ts'
import {
  asFields,
  type Fields,
  labelsIn,
  listIn,
  objectIn,
  parseFields,
  textIn,
} from '../json-fields.ts'
import { withoutHeaders } from './proxy.ts'
import type { PublishedPorts } from './published-ports.ts'
import type { EngineRequest, EngineResponse, RealEngine } from './real-engine.ts'
import { RELAY_LABEL } from './relay.ts'
import type { Creation } from './watchdog-program.ts'
import type { Watchdog } from './watchdog.ts'

export interface RouterSettings {
  readonly real: RealEngine
  readonly watchdog: Watchdog
  /** Set if the engine publishes ports on another host than localhost. */
  readonly ports: PublishedPorts | undefined
  /** Receives the image of each container that goes to the engine. */
  readonly forwarded: (image: string) => void
}

/** The requests whose body or response Samsa must read. */
const EXAMINED_REQUESTS = [
  /^GET containers\/json$/,
  /^POST (containers|networks|volumes)\/create$/,
  /^POST networks\/.+\/(dis)?connect$/,
]
/** An object with one of these labels outlives the run. */
const PERSISTENT_LABELS = [
  // Reusable containers of the libraries for Java, Node.js and .NET.
  'org.testcontainers.hash',
  'org.testcontainers.container-hash',
  'org.testcontainers.reuse-hash',
  // The successor of a container that Compose has recreated. It inherits the original's volumes.
  'com.docker.compose.replace',
]
/** A shorter prefix of an ID could be the name of a real container, such as "db". */
const MIN_ID_LENGTH = 12

export class Router {
  readonly #engine: Engine
  readonly #settings: RouterSettings
  readonly #serveLocally: (request: DockerRequest) => Promise<DockerResponse>

  constructor(engine: Engine, settings: RouterSettings) {
    this.#engine = engine
    this.#settings = settings
    this.#serveLocally = dockerApi(engine)
  }

  /** Whether the request is streamed to the engine. All other requests are for `serve`. */
  isProxied(request: RequestHead): boolean {
    if (isExamined(request) || this.#inspectsForwardedPorts(request)) return false
    const { path, query } = request
    const [kind, id = ''] = path
    if (kind === 'containers') return !this.#isServed(id)
    if (kind === 'exec') return !this.#engine.hasExec(id)
    if (kind !== 'images') return true
    if (id === 'create') return this.#image(pulledImage(query)) === undefined
    const name = path.slice(1, -1).join('/')
    return (
      path.at(-1) !== 'json' || (this.#engine.usedImage(name) ?? this.#image(name)) === undefined
    )
  }

  /** Rejects with RestError. */
  async serve(request: DockerRequest): Promise<DockerResponse> {
    if (this.#inspectsForwardedPorts(request)) return this.#inspect(request)
    if (!isExamined(request)) return this.#serveLocally(request)
    if (request.method === 'GET') return this.#listContainers(request)
    const [kind, id = '', action] = request.path
    const fields = parseFields(request.body.toString(), 'body')
    if (kind === 'containers') return this.#createContainer(request, fields)
    if (action === undefined) {
      const name = textIn(fields, 'Name')
      if (kind === 'networks') return this.#create(request, fields, { kind, name })
      const volumes = belongsToSession(fields) ? [name] : []
      return this.#create(request, fields, { kind: 'volumes', volumes })
    }
    if (!this.#isServed(textIn(fields, 'Container'))) return responseOf(await this.#send(request))
    await this.#adoptNetwork(id)
    return this.#serveLocally(request)
  }

  async #createContainer(request: DockerRequest, fields: Fields): Promise<DockerResponse> {
    const image = textIn(fields, 'Image')
    if (this.#image(image) !== undefined) {
      const { networks } = parseContainerSpec(fields, this.#engine.kafkaImages)
      for (const network of networks.keys()) await this.#adoptNetwork(network)
      return this.#serveLocally(request)
    }
    this.#engine.requireFreeName(request.query.get('name') ?? '')
    this.#settings.forwarded(image)
    const volumes = listIn(objectIn(fields, 'HostConfig'), 'Mounts')
      .map((mount) => asFields(mount, 'Mounts'))
      .filter((mount) => belongsToSession(objectIn(mount, 'VolumeOptions')))
      .flatMap((mount) => textIn(mount, 'Source') || [])
    return this.#create(request, fields, { kind: 'containers', volumes })
  }

  async #create(
    request: DockerRequest,
    fields: Fields,
    creation: Omit<Creation, 'request' | 'labels'>,
  ): Promise<DockerResponse> {
    const labels = presentLabels(labelsIn(fields))
    return responseOf(
      PERSISTENT_LABELS.some((label) => labels.includes(label))
        ? await this.#send(request)
        : await this.#settings.watchdog.create({ ...creation, request: copyOf(request), labels }),
    )
  }

  async #listContainers(request: DockerRequest): Promise<DockerResponse> {
    const response = await this.#send(request)
    if (response.status !== 200) return responseOf(response)
    const isForCompose = request.query.get('filters')?.includes('com.docker.compose.project')
    const others = (JSON.parse(response.text) as Fields[]).filter((container) => {
      const labels = labelsIn(container)
      const image = this.#image(textIn(container, 'Image'))
      // Compose lists a project's containers before it stops or recreates any of them.
      if (image && isForCompose && isFromCompose(labels)) throw composeRejection(image)
      // A library would reuse a real Kafka container or another session's Ryuk instead of Samsa's.
      return !image && !(RELAY_LABEL in labels) && !('org.testcontainers.ryuk' in labels)
    })
    if (isForCompose) for (const other of others) await this.#settings.ports?.forwardListed(other)
    const { json: served } = (await this.#serveLocally(request)) as { json: object[] }
    return { json: [...served, ...others] }
  }

  #inspectsForwardedPorts({ method, path }: RequestHead): boolean {
    const isInspect = method === 'GET' && path[0] === 'containers' && path[2] === 'json'
    return isInspect && this.#settings.ports !== undefined && !this.#isServed(path[1]!)
  }

  async #inspect(request: DockerRequest): Promise<DockerResponse> {
    const response = await this.#send(request)
    if (response.status !== 200) return responseOf(response)
    const json = parseFields(response.text, 'response')
    await this.#settings.ports?.forwardInspected(json)
    return { json }
  }

  /** Copies the record of a real network, so that a served container can join it. */
  async #adoptNetwork(reference: string): Promise<void> {
    if (reference === 'bridge') return
    const text = await this.#settings.real.call('GET', `/networks/${encodeURIComponent(reference)}`)
    const network = parseFields(text, 'response')
    const id = textIn(network, 'Id')
    const name = id.startsWith(reference) ? textIn(network, 'Name') : reference
    this.#engine.adoptNetwork({ id, name, labels: labelsIn(network) })
  }

  #isServed(reference: string): boolean {
    const canBeId = reference.length >= MIN_ID_LENGTH
    return this.#engine.containers.some(
      ({ id, name }) => name === reference || (canBeId && id.startsWith(reference)),
    )
  }

  #image(name: string): Image | undefined {
    return findImage(name, this.#engine.kafkaImages)
  }

  #send(request: DockerRequest): Promise<EngineResponse> {
    return this.#settings.real.send(copyOf(request))
  }
}

function isExamined({ method, path }: RequestHead): boolean {
  return EXAMINED_REQUESTS.some((route) => route.test(`${method} ${path.join('/')}`))
}

/** Ryuk would remove a volume with this label. Other named volumes are meant to last. */
function belongsToSession(volume: Fields): boolean {
  return Object.keys(labelsIn(volume)).some((name) =>
    /^org\.testcontainers\.session-?id$/i.test(name),
  )
}

function copyOf({ method, url, headers, body }: DockerRequest): EngineRequest {
  const own = ['connection', 'expect', 'accept-encoding', 'transfer-encoding', 'content-length']
  return { method, url, headers: withoutHeaders(headers, own), body: body.toString() }
}

function responseOf({ status, text }: EngineResponse): DockerResponse {
  return { status, text, isJson: /^[{[]/.test(text) }
}
