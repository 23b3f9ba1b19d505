// Finds the schema registry for a command that does not connect to a broker.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from './context.ts'
import {
  defaultCluster,
  nameGuessedBroker,
  onceStarted,
  ownRegistryUrl,
} from './default-cluster.ts'

/** Returns the registry that `produce` and `consume` would use. Rejects with StartFailure. */
export async function defaultRegistryUrl(
  context: CommandContext,
  { deletes = false } = {},
): Promise<string> {
  const other = 'To use another registry, pass --schema-registry URL.'
  const chosen = await onceStarted(context, () => defaultCluster(context, {})).catch(
    (error: unknown) => {
      if (!(error instanceof StartFailure)) throw error
      // The error's own advice names --bootstrap-server.
      const problem = "The project's broker is not ready, so its schema registry is unavailable."
      const advice = "See 'samsa status', or run 'samsa start --detach'."
      throw new StartFailure(`${problem} ${advice} ${other}`, EXIT_FAILURE, error)
    },
  )
  const url = await ownRegistryUrl(chosen.context, chosen.options)
  if (url !== undefined && deletes) nameGuessedBroker(context, chosen)
  if (url !== undefined) return url
  throw new StartFailure(
    `Found no schema registry. Start the broker with --schema-registry-port 8081. ${other}`,
  )
}
