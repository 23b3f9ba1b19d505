// The parts of a project that `docker compose config` prints, and lookups in them.
import { environmentEntries } from '../../config/environment.ts'
import { contains } from './image-paths.ts'

export interface Project {
  readonly name: string
  readonly services: readonly Service[]
  readonly volumeNames: readonly string[]
}

export interface Service {
  readonly name: string
  readonly image?: string
  readonly build?: unknown
  readonly platform?: string
  readonly user?: string
  readonly group_add?: readonly string[]
  readonly command?: readonly string[] | null
  readonly entrypoint?: readonly string[] | null
  readonly working_dir?: string
  readonly post_start?: readonly Hook[]
  readonly pre_stop?: readonly Hook[]
  readonly environment?: Readonly<Record<string, string>>
  readonly healthcheck?: {
    readonly test?: readonly string[]
    readonly interval?: string
    readonly timeout?: string
  }
  readonly ports?: readonly Port[]
  readonly volumes?: readonly Mount[]
  /** The service's secrets and configs, as mounts. Compose does not print this field. */
  readonly files?: readonly Mount[]
  readonly volumes_from?: readonly string[]
  readonly tmpfs?: readonly string[]
  readonly profiles?: readonly string[]
  readonly depends_on?: Readonly<Record<string, { readonly condition?: string }>>
  readonly hostname?: string
  readonly container_name?: string
  readonly network_mode?: string
  readonly networks?: Readonly<Record<string, { readonly aliases?: readonly string[] }>>
  readonly scale?: number
  readonly deploy?: { readonly replicas?: number }
}

interface Hook {
  readonly command?: readonly string[]
  readonly user?: string
  readonly working_dir?: string
}

export interface Port {
  readonly target: number
  /** A port or a range, such as 8000-8010. */
  readonly published?: string
}

export interface Mount {
  readonly type: string
  /** Missing for an anonymous volume. */
  readonly source?: string
  readonly target: string
  readonly read_only?: boolean
}

type FileKind = 'secrets' | 'configs'
type PrintedService = Omit<Service, 'name'> &
  Partial<Record<FileKind, readonly { source: string; target?: string }[]>>
type PrintedProject = Partial<Record<FileKind, Record<string, { file?: string }>>> & {
  name?: string
  services?: Record<string, PrintedService>
  volumes?: object
}

/** Drops null values, and restores each `$` that Compose doubled. Throws if `json` is invalid. */
export function parseProject(json: string): Project {
  const printed = JSON.parse(json, (_, value: unknown) =>
    typeof value === 'string' ? value.replaceAll('$$', '$') : (value ?? undefined),
  ) as PrintedProject
  const filesOf = (service: PrintedService, kind: FileKind, folder: string): Mount[] =>
    (service[kind] ?? []).map(({ source: name, target = name }) => {
      const source = printed[kind]?.[name]?.file
      const at = target.startsWith('/') ? target : folder + target
      return source === undefined
        ? { type: kind, target: at }
        : { type: 'bind', source, target: at }
    })
  const services = Object.entries(printed.services ?? {}).map(([name, service]) => ({
    ...service,
    name,
    files: [...filesOf(service, 'secrets', '/run/secrets/'), ...filesOf(service, 'configs', '/')],
  }))
  return { name: printed.name ?? '', services, volumeNames: Object.keys(printed.volumes ?? {}) }
}

/** Returns the value that the service's variables give a configuration key, unless it is empty. */
export function settingOf({ environment = {} }: Service, key: string): string | undefined {
  const entry = environmentEntries(environment).findLast(({ name }) => name === key)
  return entry?.value.trim() || undefined
}

export function commandOf({ entrypoint, command }: Service): string[] {
  return [...(entrypoint ?? []), ...(command ?? [])]
}

/** Returns '' if the service runs its image's default command. */
export function commandLineOf(service: Service): string {
  return commandOf(service).join(' ').trim()
}

export function expandedCommandLineOf(service: Service): string {
  return expandVariables(commandLineOf(service), service.environment ?? {})
}

/** Replaces the variables that are defined, and keeps the others. */
export function expandVariables(text: string, variables: Readonly<Record<string, string>>): string {
  return text.replaceAll(
    /\$(?:(\w+)|\{(\w+)(?::?[-?][^{}]*)?\})/g,
    (reference, bare: string | undefined, braced: string) => variables[bare ?? braced] ?? reference,
  )
}

/** Whether Compose starts the service if these profiles are enabled. */
export function isEnabled({ profiles = [] }: Service, enabled: readonly string[]): boolean {
  return profiles.length === 0 || enabled.some((name) => name === '*' || profiles.includes(name))
}

/** Returns the innermost mount that contains the path. */
export function mountOf(mounts: readonly Mount[] | undefined, file: string): Mount | undefined {
  return mounts
    ?.toSorted((a, b) => b.target.length - a.target.length)
    .find(({ target }) => contains(target, file))
}

export function replicasOf({ deploy, scale }: Service): number {
  return deploy?.replicas ?? scale ?? 1
}

/** Returns the name of the service that a host name leads to, or else the host name. */
export function serviceNameOf({ services }: Project, host: string): string {
  const found = services.find(({ name, hostname, container_name, networks = {} }) => {
    const aliases = Object.values(networks).flatMap((network) => network.aliases ?? [])
    return [name, hostname, container_name, ...aliases].includes(host)
  })
  return found?.name ?? host
}

/** Whether any service publishes the port, or names it in an address. */
export function usesPort({ services }: Project, port: number): boolean {
  const address = new RegExp(`:${port}\\b`)
  return services.some(
    (service) =>
      address.test([commandLineOf(service), ...Object.values(service.environment ?? {})].join()) ||
      service.ports?.some(({ target, published = '' }) => {
        const [first = 0, last = first] = published.split('-').map(Number)
        return target === port || (first <= port && port <= last)
      }),
  )
}

/** Returns the hosts in a value of zookeeper.connect. */
export function hostsIn(connect: string | undefined): string[] {
  return listOf(connect).map((server) => server.split(/[:/]/)[0]!)
}

export function listOf(text = ''): string[] {
  return text
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '')
}
