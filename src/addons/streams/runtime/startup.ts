// The steps that an instance takes before it joins its group.
import { Client } from '../../../client/index.ts'
import { SOME_FILE } from '../../../client/printed-command.ts'
import type { Network } from '../../../net/network.ts'
import { tcpNetwork } from '../../../net/tcp-network.ts'
import { joinOrderProblem } from '../checks/join-order.ts'
import { patternProblem } from '../checks/patterns.ts'
import { explainNoTransactions } from '../checks/transactions.ts'
import { throwIfAny } from '../errors.ts'
import { addressOf, NETWORK } from '../options.ts'
import type { Topology } from '../topology.ts'
import { removeCrashedMember } from './group.ts'
import type { Instance } from './instance.ts'
import { compareWithLastRun } from './last-run.ts'
import { addAuthenticationHint, secureNetwork } from './login.ts'
import { explainGrowth, Planner } from './planner.ts'
import type { StateDirectory } from './state-directory.ts'
import { needsTransactions, requireTransactions } from './transactions.ts'

/** The default of socket.connection.setup.timeout.ms in Java's clients. */
const SETUP_MS = 10_000

export async function createClient(instance: Instance): Promise<Client> {
  const { applicationId, bootstrapServers, security } = instance.options
  const { [NETWORK]: plain = tcpNetwork() } = instance.options as { [NETWORK]?: Network }
  const clock = instance.clock
  const bootstrap = bootstrapServers.split(',').map((each) => addressOf(each.trim()))
  const network = await secureNetwork(plain, security, clock)
  instance.signal.throwIfAborted()
  return new Client({
    hasOwnRetries: true,
    network,
    clock,
    bootstrap,
    target: { bootstrap, commandConfig: network === plain ? undefined : SOME_FILE },
    clientId: applicationId,
    setupTimeoutMs: SETUP_MS,
  })
}

/** Checks that the application can run with right results, and only then creates its topics. */
export async function planApplication(instance: Instance, client: Client): Promise<Planner> {
  const { applicationId } = instance.options
  throwIfAny(patternProblem(instance.topology, instance.names.deadLetterTopics))
  throwIfAny(joinOrderProblem(instance.topology))
  const planned = { client, topology: instance.topology, names: instance.names }
  const planning = () =>
    Planner.open(planned)
      .catch((error: unknown) => explainGrowth(planned, error))
      .catch(addAuthenticationHint)
  const planner = await instance.retryDuringStartup(planning)
  if (needsTransactions(instance.topology, instance.options)) {
    await instance
      .retryDuringStartup(() => requireTransactions(client, applicationId))
      .catch((error: unknown) => Promise.reject(explainNoTransactions(error)))
  }
  await checkState(instance, client, planner)
  await instance.retryDuringStartup(() => planner.prepareTopics())
  // The first lookup of a new cluster's coordinator fails, which explains no later wait.
  instance.monitor.noteError(undefined, 'open')
  return planner
}

/** Like a restore, the comparison waits for an offline partition. */
export function checkState(instance: Instance, client: Client, planner: Planner): Promise<void> {
  const compared = { client, planner, topology: instance.topology, names: instance.names }
  return instance.retry(() => compareWithLastRun(compared, instance.options.acceptChanges ?? []))
}

/** Removes the member that last used this state directory, in case it has crashed. */
export async function removeLastMember(
  { options: { applicationId }, warn }: Instance,
  client: Client,
  directory: StateDirectory,
): Promise<void> {
  await removeCrashedMember(client, applicationId, directory.lastMember()).catch((error: unknown) =>
    warn(
      "Cannot remove this application's previous instance from the group. Processing " +
        "may be delayed until that instance's session times out",
      error,
    ),
  )
}

/** Returns the topics whose deletion must stop the application. */
export function watchedTopics(topology: Topology, planner: Planner): string[] {
  return [
    ...planner.plan().internalTopics.map(({ name }) => name),
    ...topology.globalTables.flatMap(({ source }) => source.topics),
  ]
}
