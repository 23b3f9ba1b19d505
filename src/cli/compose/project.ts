// The parts of a project that `docker compose config` prints, and lookups in them.
import { environmentEntries } from '../../config/environment.ts'

export interface Project {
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
  readonly environment?: Readonly<Record<string, string>>
  readonly healthcheck?: { readonly test?: readonly string[] }
  readonly ports?: readonly Port[]
  readonly volumes?: readonly Mount[]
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

/** Drops null values, and restores each `$` that Compose doubled. Throws if `json` is invalid. */
export function parseProject(json: string): Project {
  const { services = {}, volumes = {} } = JSON.parse(json, (_, value: unknown) =>
    typeof value === 'string' ? value.replaceAll('$$', '$') : (value ?? undefined),
  ) as { services?: Record<string, Omit<Service, 'name'>>; volumes?: object }
  return {
    services: Object.entries(services).map(([name, service]) => ({ ...service, name })),
    volumeNames: Object.keys(volumes),
  }
}

/** Returns the value that the service's variables give a configuration key, unless it is empty. */
export function settingOf({ environment = {} }: Service, key: string): string | undefined {
  const entry = environmentEntries(environment).findLast(({ name }) => name === key)
  return entry?.value.trim() || undefined
}

/** Returns '' if the service runs its image's default command. */
export function commandLineOf({ entrypoint, command }: Service): string {
  return [...(entrypoint ?? []), ...(command ?? [])].join(' ').trim()
}

/** Replaces the variables that the service's environment defines, and keeps the others. */
export function expandedCommandLineOf(service: Service): string {
  return commandLineOf(service).replaceAll(
    /\$\{?(\w+)\}?/g,
    (text, name: string) => service.environment?.[name] ?? text,
  )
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

export function listOf(text = ''): string[] {
  return text
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '')
}
