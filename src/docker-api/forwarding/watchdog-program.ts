// The watchdog process, which removes what a run has created when its standard input ends. It sends
// the create requests itself, so it learns every ID even if Samsa is killed during a request. These
// functions must be self-contained: see inline-program.ts.
import type * as Http from 'node:http'
import type * as Readline from 'node:readline'
import type { EngineRequest, EngineResponse } from './real-engine.ts'

export interface Creation {
  readonly kind: 'containers' | 'networks' | 'volumes'
  readonly request: EngineRequest
  /** Each label as KEY and as KEY=VALUE. */
  readonly labels: readonly string[]
  /** The name of a network. Podman may respond with an existing network of that name. */
  readonly name?: string
  /** The volumes that the request creates unless they exist. The engine replaces an empty name. */
  readonly volumes?: readonly string[]
}

/** `remove` selects the objects that have all labels of any of its lists. */
export type WatchdogCommand =
  | { readonly create: Creation }
  | { readonly remove: readonly (readonly string[])[] }

export type WatchdogMessage =
  | { readonly id: number; readonly response: EngineResponse }
  | { readonly leftOver: string; readonly response: EngineResponse }

type Send = (request: EngineRequest) => Promise<EngineResponse>

/** Reads one order per line. The engine's socket is the last argument of the process. */
export function watchdogMain(
  http: typeof Http,
  readline: typeof Readline,
  createLedger: typeof ledgerOf,
  createChecks: typeof removalChecks,
): void {
  const TIMEOUT_MS = 120_000
  const socketPath = process.argv.at(-1)
  const send: Send = ({ method, url: path, headers: given, body }) =>
    new Promise((resolve) => {
      const fail = ({ message }: Error): void => resolve({ status: 0, text: message })
      const signal = AbortSignal.timeout(TIMEOUT_MS)
      // See KEEP_ALIVE in real-engine.ts, which this program cannot import.
      const headers = { ...given, connection: 'keep-alive' }
      const sent = http.request({ socketPath, method, path, headers, signal, agent: false })
      sent.on('error', fail).end(body)
      sent.on('response', (response) => {
        let text = ''
        response.setEncoding('utf8').on('data', (chunk: string) => (text += chunk))
        response.on('error', fail).on('end', () => resolve({ status: response.statusCode!, text }))
      })
    })
  const report = (message: WatchdogMessage): void => {
    process.stdout.write(`${JSON.stringify(message)}\n`)
  }
  const ledger = createLedger(send, report, createChecks(send))
  const obey = async (line: string): Promise<void> => {
    const order = JSON.parse(line) as WatchdogCommand & { id: number }
    if ('remove' in order) return ledger.remove(order.remove)
    const failed = ({ message }: Error): EngineResponse => ({ status: 0, text: message })
    report({ id: order.id, response: await ledger.create(order.create).catch(failed) })
  }
  // A supervisor may signal all of Samsa's processes. The end of the input follows.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined)
  process.stdout.on('error', () => undefined)
  const pending = new Set<Promise<unknown>>()
  const lines = readline.createInterface({ input: process.stdin })
  lines.on('line', (line) => {
    // The last line is incomplete if Samsa was killed while it wrote.
    const done: Promise<unknown> = obey(line)
      .catch(() => undefined)
      .then(() => pending.delete(done))
    pending.add(done)
  })
  lines.on('error', () => lines.close())
  lines.once('close', () => void Promise.all(pending).then(() => ledger.remove([[]])))
}

/** The queries that keep a removal from affecting objects that the run does not own. */
export function removalChecks(send: Send) {
  const read = async <T>(url: string): Promise<T | undefined> => {
    const { status, text } = await send({ method: 'GET', url })
    return status === 200 ? (JSON.parse(text) as T) : undefined
  }
  return {
    /**
     * A volume has no ID, so its session's labels distinguish it from a later volume with the same
     * name. Podman 4.3 drops the labels of a mount's volume, which leaves only the creation time.
     */
    async volumeIdentity(url: string): Promise<string | undefined> {
      const volume = await read<{ Labels?: Record<string, string> | null; CreatedAt?: string }>(url)
      const labels = Object.entries(volume?.Labels ?? {}).map((label) => label.join('='))
      return labels.toSorted().join() || volume?.CreatedAt
    },
    /** Returns an error if a network is in use. Given the ID, Podman 4.3 would remove it anyway. */
    async networkConflict(url: string): Promise<EngineResponse | undefined> {
      if (!url.startsWith('/networks/')) return undefined
      const filters = encodeURIComponent(JSON.stringify({ network: [url.split('/')[2]] }))
      const users = await read<{ Names: string[] }[]>(`/containers/json?all=1&filters=${filters}`)
      const name = users?.[0]?.Names[0]?.slice(1)
      return name ? { status: 409, text: `the container ${name} still uses it.` } : undefined
    },
  }
}

/** Records the objects that it creates, and never removes any others. */
export function ledgerOf(
  send: Send,
  report: (message: WatchdogMessage) => void,
  checks: ReturnType<typeof removalChecks>,
) {
  const MAX_ATTEMPTS = 4
  const RETRY_MS = 250
  const PARALLEL_REMOVALS = 8
  /** The labels of each object, by its URL. */
  const owned = new Map<string, readonly string[]>()
  const identities = new Map<string, string | undefined>()
  const idIn = ({ status, text }: EngineResponse): string | undefined =>
    status === 200 || status === 201 ? (JSON.parse(text) as { Id?: string }).Id : undefined
  const urlOf = (kind: string, name: string): string => `/${kind}/${encodeURIComponent(name)}`
  const removeOne = async (url: string): Promise<void> => {
    const identity = identities.get(url) && (await checks.volumeIdentity(url))
    if (identity && identity !== identities.get(url)) return void owned.delete(url)
    const isContainer = url.startsWith('/containers/')
    // Podman's forced removal would wait ten seconds for the container to stop.
    if (isContainer) await send({ method: 'POST', url: `${url}/kill` })
    for (let attempt = 1; ; attempt++) {
      // Forcing the removal of a network or a volume would also remove the containers that use it.
      const response =
        (await checks.networkConflict(url)) ??
        (await send({ method: 'DELETE', url: isContainer ? `${url}?force=1&v=1` : url }))
      if ([200, 204, 404].includes(response.status)) return void owned.delete(url)
      if (attempt === MAX_ATTEMPTS || response.status === 0)
        return report({ leftOver: url, response })
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS * attempt))
    }
  }
  return {
    async create({ kind, request, labels, name, volumes = [] }: Creation): Promise<EngineResponse> {
      const existing = name && idIn(await send({ method: 'GET', url: urlOf(kind, name) }))
      const created: string[] = []
      for (const url of volumes.filter(Boolean).map((volume) => urlOf('volumes', volume))) {
        if ((await send({ method: 'GET', url })).status === 404) created.push(url)
      }
      const response = await send(request)
      if (response.status !== 200 && response.status !== 201) return response
      if (volumes.includes(''))
        created.push(urlOf(kind, (JSON.parse(response.text) as { Name: string }).Name))
      for (const url of created) identities.set(url, await checks.volumeIdentity(url))
      const id = idIn(response)
      if (id && id !== existing) created.push(urlOf(kind, id))
      for (const url of created) owned.set(url, labels)
      return response
    },
    async remove(filters: readonly (readonly string[])[]): Promise<void> {
      const selected = [...owned]
        .filter(([, labels]) => filters.some((all) => all.every((one) => labels.includes(one))))
        .map(([url]) => url)
      for (const kind of ['/containers/', '/networks/', '/volumes/']) {
        const queue = selected.filter((url) => url.startsWith(kind))
        const work = async (): Promise<void> => {
          while (queue.length > 0) await removeOne(queue.pop()!)
        }
        await Promise.all(Array.from({ length: PARALLEL_REMOVALS }, work))
      }
    },
  }
}
