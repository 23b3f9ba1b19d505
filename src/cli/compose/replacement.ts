// Collects the changes to one service, and turns them into its entry in the override file.
import { IGNORE_VARIABLE, variableOf } from '../../config/environment.ts'
import { parseProperties } from '../../../base/properties.ts'
import { ContainerFiles, type Host } from './container-files.ts'
import type { Family } from './families.ts'
import { HOME_FOLDER, SERVER_PROPERTIES, START_SCRIPT } from './image-paths.ts'
import { variableChanges } from './image-variables.ts'
import { TaggedValue } from './override-file.ts'
import { commandLineOf, type Mount, type Port, type Service, settingOf } from './project.ts'

export type Role = Family['server'] | 'controller'

/** Docker's default for both the interval and the timeout of a health check. */
const DOCKER_HEALTH_TIME = '30s'

export class Replacement {
  readonly service: Service
  readonly family: Family
  readonly role: Role
  /** Only the variables that Samsa sets. Compose merges them with the user's. */
  readonly environment: Record<string, string>
  /** The user's variables that the broker must not read, unless the override sets them. */
  readonly ignored: readonly string[]
  /** Options of `samsa start`. They have no effect if `keepsCommand` is true. */
  readonly startOptions: string[] = []
  readonly mounts: Mount[] = []
  readonly warnings: string[] = []
  /** The reasons why the service is certain not to start. */
  readonly errors: string[] = []
  /** The reasons why the service would admit clients that the original rejects. */
  readonly exposures: string[] = []
  /** Replaces the service's published ports. */
  ports: readonly Port[] | undefined
  console: { readonly published: number; readonly target: number } | undefined
  dataVolume: string | undefined
  replacesHealthCheck = false
  /** The entries of a mounted server.properties. */
  readonly #properties: ReadonlyMap<string, string>
  readonly #oldVariables: Record<string, string>

  constructor(host: Host, service: Service, family: Family) {
    this.service = service
    this.family = family
    const files = new ContainerFiles(host, [...(service.volumes ?? []), ...(service.files ?? [])])
    const file = SERVER_PROPERTIES.find((one) => files.text(one) !== undefined)
    const entries = file === undefined ? [] : parseProperties(files.text(file)!)
    this.#properties = new Map(entries.map(({ name, value }) => [name, value.trim()]))
    const { copied, ignored } = variableChanges(service, family, file)
    this.environment = { ...copied }
    this.ignored = ignored
    this.#oldVariables = this.variables
    const roles = this.get('process.roles') ?? service.environment?.['NODE_ROLE']
    this.role = family.server === 'broker' && roles === 'controller' ? roles : family.server
  }

  get name(): string {
    return this.service.name
  }

  get isNode(): boolean {
    return this.family.server === 'broker'
  }

  /** Whether the user's own `command` or `entrypoint` starts the server. */
  get keepsCommand(): boolean {
    return commandLineOf(this.service) !== '' && this.family.hasScripts === true
  }

  /** The user's mounts that no new mount displaces. */
  get keptMounts(): Mount[] {
    const { volumes = [] } = this.service
    return volumes.filter(({ target }) => !this.mounts.some((mount) => mount.target === target))
  }

  /** The variables that the new server reads, including the changes so far. */
  get variables(): Record<string, string> {
    const own = Object.entries(this.service.environment ?? {})
    const kept = own.filter(([name]) => !this.ignored.includes(name))
    return { ...Object.fromEntries(kept), ...this.environment }
  }

  /** A kept command runs in the old image's folder, where its relative paths start. */
  get workingDirectory(): string {
    const ofImage = this.keepsCommand ? this.family.workingDirectory : undefined
    return this.service.working_dir ?? ofImage ?? HOME_FOLDER
  }

  /** Returns the value of a configuration key, including the changes so far. */
  get(key: string): string | undefined {
    return this.#valueOf(key, this.variables)
  }

  /** Returns the value that the service gave a configuration key in the old image. */
  getOld(key: string): string | undefined {
    return this.#valueOf(key, this.#oldVariables)
  }

  set(key: string, value: string): void {
    const plain = variableOf(key)
    // Bitnami's spelling takes precedence, so it must be the one that is overridden.
    const bitnami = plain.replace('KAFKA_', 'KAFKA_CFG_')
    this.environment[this.variables[bitnami] === undefined ? plain : bitnami] = value
  }

  setDefault(key: string, value: string): void {
    if (this.get(key) === undefined) this.set(key, value)
  }

  /** Returns the service's attributes in the override file, except for its image. */
  attributes(listsAllMounts: boolean): object {
    const { service, mounts, console, workingDirectory } = this
    const ignored = this.ignored.filter((name) => !(name in this.environment)).join()
    const environment = { ...this.environment, ...(ignored && { [IGNORE_VARIABLE]: ignored }) }
    const added = console ? [`127.0.0.1:${console.published}:${console.target}`] : []
    return {
      ...(service.platform && { platform: new TaggedValue('!reset') }),
      ...this.#user(),
      ...this.#command(),
      ...(this.keepsCommand && !service.working_dir && { working_dir: workingDirectory }),
      ...(Object.keys(environment).length > 0 && { environment }),
      ...this.#healthCheck(),
      ...(console && { ports: added }),
      ...(this.ports && { ports: new TaggedValue('!override', [...this.ports, ...added]) }),
      ...(mounts.length > 0 && {
        volumes: listsAllMounts
          ? new TaggedValue('!override', [...this.keptMounts, ...mounts])
          : mounts,
      }),
    }
  }

  #valueOf(key: string, environment: Record<string, string>): string | undefined {
    return (
      settingOf({ name: this.name, environment }, key) ?? (this.#properties.get(key) || undefined)
    )
  }

  #command(): object {
    if (!this.isNode || this.keepsCommand) return {}
    return {
      ...(this.service.entrypoint && { entrypoint: new TaggedValue('!reset') }),
      command: [START_SCRIPT, ...this.startOptions],
    }
  }

  #healthCheck(): object {
    if (this.replacesHealthCheck) return { healthcheck: { test: ['CMD', 'samsa-health'] } }
    const { test: [form = 'NONE'] = [], interval, timeout } = this.service.healthcheck ?? {}
    if (form === 'NONE' || (interval && timeout)) return {}
    // The user's check would otherwise inherit the shorter times of the check in Samsa's image.
    return {
      healthcheck: {
        ...(!interval && { interval: DOCKER_HEALTH_TIME }),
        ...(!timeout && { timeout: DOCKER_HEALTH_TIME }),
      },
    }
  }

  #user(): object {
    const { user, group_add: groups = [] } = this.service
    if (!user) return {}
    if (!isPortableUser(user)) return { user: new TaggedValue('!reset') }
    // Group 0 can write to the data directory.
    return groups.includes('0') ? {} : { group_add: ['0'] }
  }
}

/** The old image's user names do not exist in Samsa's image. */
export function isPortableUser(user: string): boolean {
  return /^(\d*|root)(:(\d*|root))?$/.test(user)
}

export function isRoot(user = ''): boolean {
  return /^(0|root)(:|$)/.test(user)
}
