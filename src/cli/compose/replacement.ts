// Collects the changes to one service, and turns them into its entry in the override file.
import { variableOf } from '../../config/environment.ts'
import { Tagged } from './override-file.ts'
import { commandLineOf, type Mount, type Port, type Service, settingOf } from './project.ts'
import type { Family, Role } from './recognize.ts'

/** Samsa's image does not have the start scripts of these images. */
const WITHOUT_SCRIPTS: readonly Family[] = ['redpanda', 'debezium', 'wurstmeister', 'other']
/** Health checks that need ZooKeeper, or a program that Samsa's image lacks. */
const UNSUPPORTED_CHECKS = [
  /\b(wget|netstat|ss|lsof|ps|pgrep|jq|python3?|telnet|ncat|netcat|openssl)\b/,
  /\b(jps|java|kcat|kafkacat|kafka-run-class|zookeeper-shell)\b|--zookeeper/,
  /\bnc\b(?!.* -\w*z)/,
]

export class Replacement {
  readonly service: Service
  readonly family: Family
  readonly role: Role
  /** Only the variables that Samsa sets. Compose merges them with the user's. */
  readonly environment: Record<string, string> = {}
  /** Options of `samsa start`. They have no effect if `keepsCommand` is true. */
  readonly startOptions: string[] = []
  readonly mounts: Mount[] = []
  readonly warnings: string[] = []
  /** Replaces the service's published ports. */
  ports: readonly Port[] | undefined
  console: { readonly published: number; readonly target: number } | undefined
  dataVolume: string | undefined

  constructor(service: Service, family: Family, role: Role) {
    this.service = service
    this.family = family
    this.role = role
  }

  get name(): string {
    return this.service.name
  }

  get isNode(): boolean {
    return this.role === 'broker' || this.role === 'controller'
  }

  /** Whether the user's own `command` or `entrypoint` starts the server. */
  get keepsCommand(): boolean {
    return commandLineOf(this.service) !== '' && !WITHOUT_SCRIPTS.includes(this.family)
  }

  /** The user's mounts that no new mount displaces. */
  get keptMounts(): Mount[] {
    const { volumes = [] } = this.service
    return volumes.filter(({ target }) => !this.mounts.some((mount) => mount.target === target))
  }

  /** Returns the value of a configuration key, including the changes so far. */
  get(key: string): string | undefined {
    const environment = { ...this.service.environment, ...this.environment }
    return settingOf({ name: this.name, environment }, key)
  }

  set(key: string, value: string): void {
    const plain = variableOf(key)
    // Bitnami's spelling takes precedence, so it must be the one that is overridden.
    const bitnami = plain.replace('KAFKA_', 'KAFKA_CFG_')
    this.environment[this.service.environment?.[bitnami] === undefined ? plain : bitnami] = value
  }

  setDefault(key: string, value: string): void {
    if (this.get(key) === undefined) this.set(key, value)
  }

  /** Returns the service's attributes in the override file, except for its image. */
  attributes(listsAllMounts: boolean): object {
    const { service, environment, mounts, console } = this
    const check = service.healthcheck?.test?.join(' ')
    const replacesCheck =
      check && (this.family === 'redpanda' || UNSUPPORTED_CHECKS.some((one) => one.test(check)))
    const added = console ? [`127.0.0.1:${console.published}:${console.target}`] : []
    return {
      ...(service.platform && { platform: new Tagged('!reset') }),
      ...this.#user(),
      ...this.#command(),
      ...(Object.keys(environment).length > 0 && { environment }),
      ...(replacesCheck && { healthcheck: { test: ['CMD', 'samsa-health'] } }),
      ...(console && { ports: added }),
      ...(this.ports && { ports: new Tagged('!override', [...this.ports, ...added]) }),
      ...(mounts.length > 0 && {
        volumes: listsAllMounts ? new Tagged('!override', [...this.keptMounts, ...mounts]) : mounts,
      }),
    }
  }

  #command(): object {
    if (!this.isNode || this.keepsCommand) return {}
    return {
      ...(this.service.entrypoint && { entrypoint: new Tagged('!reset') }),
      command: ['/etc/confluent/docker/run', ...this.startOptions],
    }
  }

  #user(): object {
    const { user, group_add: groups = [] } = this.service
    if (!user) return {}
    // The old image's user names do not exist in Samsa's image.
    if (!/^(\d*|root)(:(\d*|root))?$/.test(user)) return { user: new Tagged('!reset') }
    // Group 0 can write to the data directory.
    return groups.includes('0') ? {} : { group_add: ['0'] }
  }
}
