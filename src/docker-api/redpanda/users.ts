// The SASL users of a Redpanda container. They are the broker's SCRAM users, so a user that a Kafka
// client creates can also authenticate to the HTTP ports.
import type { Random } from '../../../base/random.ts'
import { scramKey } from '../../broker/controller/access.ts'
import { Client } from '../../client/client.ts'
import { placeholderProblem } from '../../config/placeholder.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Caller } from '../../net/rest/port.ts'
import { PasswordLogin } from '../../security/password-login.ts'
import { type FindCredential, SCRAM_TYPES, type ScramMechanism } from '../../security/scram.ts'
import { upsertUsers } from '../../testing/brokers/access.ts'
import type { ContainerBroker } from '../kafka-service.ts'

export const MECHANISMS = Object.keys(SCRAM_TYPES) as ScramMechanism[]

export class Users {
  readonly #broker: ContainerBroker
  readonly #login: PasswordLogin

  constructor(broker: ContainerBroker, random: Random) {
    this.#broker = broker
    const { metadata } = broker.instruments.internals.get(broker.nodeId)!
    const finders = MECHANISMS.map((mechanism): [ScramMechanism, FindCredential] => [
      mechanism,
      (name) => metadata.image().scramCredentials.get(scramKey(name, SCRAM_TYPES[mechanism])),
    ])
    this.#login = new PasswordLogin({ plain: new Map(), scram: new Map(finders) }, random)
  }

  /** Returns the caller's user name if its password is correct. */
  authenticate({ username, password }: Caller): string | undefined {
    if (username === undefined || password === undefined) return undefined
    return this.#login.isValidPassword(username, password) ? username : undefined
  }

  /** Resolves when the user can authenticate. Rejects with KafkaError. */
  async create(name: string, password: string, mechanism: ScramMechanism): Promise<void> {
    const { instruments, port } = this.#broker
    const client = new Client({
      network: instruments.network.inner,
      clock: instruments.machineClock,
      bootstrap: [{ host: 'localhost', port }],
      clientId: 'samsa-admin-api',
    })
    try {
      await upsertUsers(client, mechanism, [[name, password]])
    } finally {
      await client.close()
    }
  }

  /** `text` is the value of RP_BOOTSTRAP_USER. Rejects with StartFailure. */
  async createBootstrapUser(text: string): Promise<void> {
    const [name, password, algorithm = 'SCRAM-SHA-256', ...rest] = text.split(':')
    const mechanism = MECHANISMS.find((known) => known === algorithm)
    if (name && password && mechanism && rest.length === 0) {
      const problem = placeholderProblem(password, 'RP_BOOTSTRAP_USER')
      if (problem !== undefined) throw usageFailure(problem)
      return this.create(name, password, mechanism)
    }
    throw usageFailure('Invalid RP_BOOTSTRAP_USER: expected USER:PASSWORD[:SCRAM-SHA-512].')
  }
}
