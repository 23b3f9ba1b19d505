// Points Samsa's own client commands at the broker of the `samsa run` that started them. It uses
// SAMSA_RUN_* variables, which only `samsa run` sets. KAFKA_BOOTSTRAP_SERVERS is not used, because
// it may name a production cluster.
import type { Environment } from '../../config/environment.ts'
import { type CommandDeclaration, parseArguments } from './arguments.ts'

export const RUN_SERVERS = 'SAMSA_RUN_BOOTSTRAP_SERVERS'
export const RUN_COMMAND_CONFIG = 'SAMSA_RUN_COMMAND_CONFIG'

interface Invocation {
  readonly options: Readonly<Record<string, unknown>>
  readonly operands: readonly string[]
  readonly environment: Environment
}

/**
 * Some commands can select a cluster without --bootstrap-server, for example through a properties
 * file that is passed as an operand. Each function returns whether the invocation does so.
 */
const SELECTS_CLUSTER: Readonly<Record<string, (invocation: Invocation) => boolean>> = {
  console: ({ options }) => valuesOf(options['cluster']).length > 0,
  ready: ({ options, operands }) =>
    operands.length > 0 ||
    ['port', 'set', 'override'].some((it) => valuesOf(options[it]).length > 0),
  'rest-proxy': (invocation) => hasServerSetting(invocation, 'KAFKA_REST_'),
  'schema-registry': (invocation) => hasServerSetting(invocation, 'SCHEMA_REGISTRY_KAFKASTORE_'),
}

/** Returns `words` with the address and credentials of the enclosing `samsa run`, unless they select
 * another cluster. The credentials are never sent to another cluster. Throws StartFailure. */
export function withRunDefaults(
  declaration: CommandDeclaration,
  words: readonly string[],
  environment: Environment,
): readonly string[] {
  const { [RUN_SERVERS]: servers, [RUN_COMMAND_CONFIG]: config } = environment
  if (!servers || !('bootstrap-server' in declaration.options)) return words
  const { options, operands } = parseArguments(declaration, words)
  if (SELECTS_CLUSTER[declaration.name]?.({ options, operands, environment })) return words
  if ((options['bootstrap-server'] ?? servers) !== servers) return words
  // The defaults come first, so that the user's own options override them.
  const credentials = config ? [`--command-config=${config}`] : []
  return [`--bootstrap-server=${servers}`, ...credentials, ...words]
}

function hasServerSetting({ options, operands, environment }: Invocation, prefix: string): boolean {
  return (
    operands.length > 0 ||
    environment[`${prefix}BOOTSTRAP_SERVERS`] !== undefined ||
    valuesOf(options['set']).some((text) => /^(kafkastore\.)?bootstrap\.servers=/.test(text))
  )
}

function valuesOf(option: unknown): string[] {
  return [option].flat().filter((value) => typeof value === 'string')
}
