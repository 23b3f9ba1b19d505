// Asks the broker of `samsa start` for a report, over its Kafka port (src/telemetry/inquiry.ts).
import { RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { advertisedProblem, otherClusterProblem } from '../../client/connection/advertised.ts'
import { describeConfigs } from '../../client/admin/configs.ts'
import { type Client, KafkaError } from '../../client/index.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { FlowReport, NotWatched } from '../../telemetry/flow.ts'
import { INQUIRY_PREFIX, type PasswordRequired } from '../../telemetry/inquiry.ts'
import type { Problem, ProblemsReport } from '../../telemetry/problem.ts'
import { withCommandConfig } from './command-config.ts'
import { type CONNECTION_OPTIONS, withClient } from './connection.ts'
import type { CommandContext } from './context.ts'

const ADVERTISED_TIMEOUT_MS = 3000

interface Inquiries {
  readonly problems: ProblemsReport & { readonly consoleUrl?: string }
  readonly flow: FlowReport
}

type Response = Inquiries[keyof Inquiries] | NotWatched | PasswordRequired

/** Rejects with StartFailure if the broker has not watched its requests. */
export function inquire<About extends keyof Inquiries>(
  context: CommandContext,
  options: Readonly<Record<keyof typeof CONNECTION_OPTIONS, string | undefined>>,
  about: About,
): Promise<Inquiries[About]> {
  const secured = withCommandConfig(context, options['command-config'])
  const use = (client: Client) => inquireWith(context, client, about)
  return withClient(secured, options['bootstrap-server'], use, { checksCluster: false })
}

/** Returns a problem if the advertised address seems wrong, which the broker cannot know. */
export async function checkAdvertised(
  context: CommandContext,
  options: Parameters<typeof inquire>[1],
): Promise<Problem[]> {
  const secured = withCommandConfig(context, options['command-config'])
  const settings = { requestTimeoutMs: ADVERTISED_TIMEOUT_MS, checksCluster: false }
  const find = async (client: Client) => {
    const other = await otherClusterProblem(client, 'all')
    const problem = other ?? (await advertisedProblem(client))
    // Clients may reach an address that this command cannot, as behind a mapped port.
    return problem && ({ ...problem, severity: other ? 'warning' : 'notice' } as const)
  }
  const check = withClient(secured, options['bootstrap-server'], find, settings)
  const found = await check.catch(() => undefined)
  const fault = { kind: 'broker-fault', clientId: '' } as const
  return found ? [{ ...fault, ...found, timestamp: context.clock.now() }] : []
}

/** Like `inquire`, for a command that has a client. */
export async function inquireWith<About extends keyof Inquiries>(
  context: CommandContext,
  client: Client,
  about: About,
): Promise<Inquiries[About]> {
  const password = context.environment['SAMSA_TOKEN']
  let response = await send(client, about)
  // The password is sent only to a broker that asks for it.
  if ('isPasswordRequired' in response && password) response = await send(client, about, password)
  if ('isPasswordRequired' in response) {
    throw new StartFailure(
      `${password ? 'The broker rejected the password' : 'The broker requires a password'}. ` +
        "Set SAMSA_TOKEN to the console's password: the value of samsa.token, or the one that " +
        'the broker printed at startup.',
    )
  }
  if ('unavailable' in response) throw new StartFailure(response.unavailable)
  return response as Inquiries[About]
}

async function send(client: Client, about: string, password?: string): Promise<Response> {
  const keys = password === undefined ? null : [password]
  const results = await describeConfigs(client, RESOURCE_BROKER, [INQUIRY_PREFIX + about], { keys })
  const { errorCode = errors.NONE, configs = [] } = results[0] ?? {}
  if (errorCode === errors.UNKNOWN_SERVER_ERROR) throw new KafkaError(errorCode, 'the report')
  if (errorCode === errors.NONE && configs[0]?.name === '0') {
    return JSON.parse(configs.map(({ value }) => value).join('')) as Response
  }
  throw new StartFailure(
    "This broker does not report on its clients. Only a broker of 'samsa start' does, not " +
      'Apache Kafka or a test broker.',
  )
}
