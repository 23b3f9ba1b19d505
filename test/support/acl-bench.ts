// A broker with an authorizer and three SASL users. Initially only `admin` has any permissions.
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

/** Broker settings that enable the authorizer. The broker itself connects as ANONYMOUS. */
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

  /** Opens a connection that is authenticated as `user`. */
  as(user: string): RawLink {
    const link = new RawLink(this.broker.clock, this.broker.network, { port: 9094 })
    link.ask(SaslHandshake, 1, { mechanism: 'PLAIN' })
    link.ask(SaslAuthenticate, 2, { authBytes: plainToken(user, user) })
    return link
  }

  /** Adds ALLOW ACLs for literal resource names. */
  allow(user: string, ...rights: readonly Right[]): void {
    this.#add(user, rights, 3)
  }

  /** Adds DENY ACLs for literal resource names. */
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
