// The messages that the launcher prints when the cluster is ready, and when it leaves the nodes to
// Apache Kafka.
import { bootstrapOf } from '../shared/connection.ts'
import { produceHello, shellWord } from '../shared/hints.ts'
import { nameAndVersion } from '../shared/version.ts'
import type { LauncherStatus } from './launcher.ts'
import { apacheScript, SAMSA } from './plan.ts'

/** Returns the startup banner. The caller adds --data-dir to the commands in it if necessary. */
export function readyText(
  { directory, nodes }: LauncherStatus,
  took: number,
  { port, password }: { port?: number | undefined; password?: string | undefined } = {},
  commandConfig?: string,
): string {
  const [first] = nodes
  const rows = nodes
    .map(
      ({ id, address, program }) =>
        `  node ${id}     ${address}${program === SAMSA ? '' : `  ${program}`}\n`,
    )
    .join('')
  const page =
    (port === undefined ? '' : `  console    http://localhost:${port}\n`) +
    (password === undefined
      ? ''
      : `  password   ${password} (set SAMSA_TOKEN to choose your own)\n`)
  const target = { bootstrap: bootstrapOf(first!.address), commandConfig }
  const config = commandConfig === undefined ? '' : ` --command-config ${shellWord(commandConfig)}`
  const ready = nodes.length === 1 ? '1 node is ready' : `${nodes.length} nodes are ready`
  // Suggest killing the second node, because the other example commands connect to the first.
  const victim = nodes[1] ?? first!
  return (
    `\n${nameAndVersion()}: ${ready} after ${took} ms.\n${rows}${page}  data       ${directory}\n\n` +
    'Try it in another terminal:\n' +
    `  ${produceHello(target)}\n` +
    `  samsa cluster status --watch${config}\n` +
    `  samsa cluster kill ${victim.id}\n`
  )
}

export function handedOverText(directory: string, ids: readonly number[]): string {
  const scripts = ids.map((id) => `  sh ${shellWord(apacheScript(directory, id))}\n`).join('')
  return (
    'Apache Kafka now runs all nodes, and they keep running without Samsa.\nTo start them ' +
    `again after they stop, run:\n${scripts}To check on them, or to move them back to ` +
    'Samsa, run:\n  samsa cluster status\n  samsa cluster hand-over --back'
  )
}
