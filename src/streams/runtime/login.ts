// How an application logs in at its cluster: the properties of Java's clients, for kafkajs and for
// Samsa's own client.
import type { KafkaConfig } from 'kafkajs'
import type { Clock } from '../../../base/clock.ts'
import { systemRandom } from '../../../base/random.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import type { Network } from '../../net/network.ts'
import type { ClientSecurity } from '../../security/client-security.ts'
import { kafkaJsSasl } from '../../security/kafkajs-sasl.ts'
import { invalid } from '../arguments.ts'

/** Properties of Java's clients, such as `security.protocol`. */
export type SecurityProperties = Readonly<Record<string, string>>

export interface Way {
  readonly network: Network
  readonly kafkaJs: Pick<KafkaConfig, 'ssl' | 'sasl'>
}

/** Rejects with StreamsError. */
export async function wayTo(
  network: Network,
  properties: SecurityProperties | undefined,
  clock: Clock,
): Promise<Way> {
  if (properties === undefined) return { network, kafkaJs: {} }
  const [
    { clientSecurity },
    { storeReader },
    { securedNetwork },
    { unsecuredToken },
    { clientOptions },
  ] = await Promise.all([
    import('../../security/client-security.ts'),
    import('../../security/configured-stores.ts'),
    import('../../security/secured-network.ts'),
    import('../../security/jwt.ts'),
    import('../../net/tls-network.ts'),
  ])
  const given = new Map(Object.entries(properties))
  const security = await clientSecurity(given, storeReader(nodeFileSystem())).catch(
    (error: unknown) => {
      const isExpected = ['StoreError', 'JaasError'].includes((error as Error).name)
      throw isExpected ? invalid(`security: ${(error as Error).message}`) : error
    },
  )
  const { tls } = security
  const kafkaJs = {
    ...(tls !== undefined && { ssl: askedAnew(() => clientOptions(tls())) }),
    ...saslOf(security, (user) => unsecuredToken(user, clock.now())),
  }
  return { network: securedNetwork(network, security, { clock, random: systemRandom() }), kafkaJs }
}

type TlsOptions = Exclude<KafkaConfig['ssl'], boolean | undefined>

/** kafkajs copies its options for each new connection, and so gets the stores of that moment. */
function askedAnew(options: () => TlsOptions): TlsOptions {
  let latest = options()
  return new Proxy<TlsOptions>(
    {},
    {
      ownKeys: () => Reflect.ownKeys((latest = options())),
      getOwnPropertyDescriptor: (_, name) => Reflect.getOwnPropertyDescriptor(latest, name),
      get: (_, name): unknown => Reflect.get(latest, name),
    },
  )
}

function saslOf(
  { login }: ClientSecurity,
  tokenOf: (user: string) => string,
): Pick<KafkaConfig, 'sasl'> {
  if (login === undefined) return {}
  const { mechanism, user: username, password, isToken, token } = login
  if (isToken) {
    throw invalid('security: kafkajs cannot log in with a delegation token (tokenauth)')
  }
  if (mechanism === 'OAUTHBEARER') {
    const oauthBearerProvider = (): Promise<{ value: string }> =>
      Promise.resolve({ value: token ?? tokenOf(username) })
    return { sasl: { mechanism: 'oauthbearer', oauthBearerProvider } }
  }
  return { sasl: kafkaJsSasl(mechanism, username, password) }
}
