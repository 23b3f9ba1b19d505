// A broker with an authorizer, and users who log in at it. Nobody may do anything at first but `admin`.
import { CreateAcls } from '../../protocol/api/30-create-acls.ts'
import { SaslHandshake } from '../../protocol/api/17-sasl-handshake.ts'
import { SaslAuthenticate } from '../../protocol/api/36-sasl-authenticate.ts'
import {
  OPERATIONS,
  type Operation,
  RESOURCE_TYPES,
  type ResourceType,
} from '../../src/broker/controller/authorizer.ts'
import { plainToken } from '../../src/security/plain.ts'
import { BrokerBench } from './broker-bench.ts'
import { RawLink } from './raw-link.ts'

const USERS = ['admin', 'alice', 'bob'].map((name) => `user_${name}="${name}"`).join(' ')
const MODULE = `org.apache.kafka.common.security.plain.PlainLoginModule required ${USERS};`

/** Of a broker that has an authorizer; ANONYMOUS is the broker itself. */
export const WITH_ACLS = [
  'listeners=PLAINTEXT://localhost:9092,CLIENTS://localhost:9094',
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.clients.plain.sasl.jaas.config=${MODULE}`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:admin;User:ANONYMOUS',
]

export type Right = readonly [operation: Operation | 'ALL', type: ResourceType, name: string]

export class AclBench {
  readonly broker: BrokerBench

  private constructor(broker: BrokerBench) {
    this.broker = broker
  }

  static async start(set: readonly string[] = []): Promise<AclBench> {
    return new AclBench(await BrokerBench.start({ set: [...WITH_ACLS, ...set] }))
  }

  /** A connection of that user. */
  as(user: string): RawLink {
    const link = new RawLink(this.broker.clock, this.broker.network, { port: 9094 })
    link.ask(SaslHandshake, 1, { mechanism: 'PLAIN' })
    link.ask(SaslAuthenticate, 2, { authBytes: plainToken(user, user) })
    return link
  }

  /** ALLOW for exactly that name. */
  allow(user: string, ...rights: readonly Right[]): void {
    this.#add(user, rights, 3)
  }

  /** DENY for exactly that name. */
  deny(user: string, ...rights: readonly Right[]): void {
    this.#add(user, rights, 2)
  }

  #add(user: string, rights: readonly Right[], permissionType: number): void {
    const creations = rights.map(([operation, type, resourceName]) => ({
      resourceType: RESOURCE_TYPES[type],
      resourceName,
      principal: `User:${user}`,
      host: '*',
      operation: operation === 'ALL' ? 2 : OPERATIONS[operation],
      permissionType,
    }))
    const { results } = this.broker.link().ask(CreateAcls, 3, { creations })
    const failed = results.find(({ errorCode }) => errorCode !== 0)
    if (failed !== undefined) throw new Error(`no ACL: ${failed.errorMessage}`)
  }

  stop(): Promise<void> {
    return this.broker.stop()
  }
}
