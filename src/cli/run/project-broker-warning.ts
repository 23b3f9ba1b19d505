// Names the project's running broker if the command of `samsa run` may have reached it, and its
// data, through a fixed address. The run cannot know that, so it never fails for this reason.
import { StartFailure } from '../../../base/start-failure.ts'
import type { Service } from '../../testing/interceptor/interceptor.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { notice } from '../shared/notice.ts'
import { clusterAdvice, projectBroker } from '../shared/project-broker.ts'

/** `used` has the services of the run that have had a client, if that is known. */
export async function warnOfProjectBroker(
  context: CommandContext,
  used: readonly Service[] | undefined,
): Promise<void> {
  if (used === undefined || (used.includes('broker') && used.includes('registry'))) return
  const broker = await projectBroker(context).catch((error: unknown) => {
    if (error instanceof StartFailure) return undefined
    throw error
  })
  if (broker?.state !== 'running') return

  const exposed = [
    { service: 'broker', address: broker.servers, flag: '--port' } as const,
    { service: 'registry', address: broker.registryUrl, flag: '--schema-registry-port' } as const,
  ].flatMap(({ service, address, flag }) =>
    address === undefined || used.includes(service) ? [] : { service, address, flag },
  )
  if (exposed.length === 0) return

  const services = exposed.map(({ service }) => service).join(' or ')
  const addresses = exposed.map(({ address }) => address).join(' and ')
  const flags = exposed.map(({ address, flag }) => `${flag} ${firstPortOf(address)}`).join(' ')
  const stop = (await clusterAdvice(context, 'stop')) ? 'samsa cluster stop' : 'samsa stop'
  const text =
    `No client used this run's ${services}, and the project's broker is running at ` +
    `${addresses}. If your tests connect there, they change the project's data. To prevent ` +
    `that, run '${stop}', and add ${flags}.`
  context.error(notice(withProgramName(text, context.program)))
}

function firstPortOf(addresses: string): string {
  return /:(\d+)(?:[,/]|$)/.exec(addresses)?.[1] ?? 'PORT'
}
