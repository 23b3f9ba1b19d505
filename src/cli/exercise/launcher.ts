// `samsa exercise run` starts a student's brokers for real clients, and lets the user be their
// controller.
import { wrapText } from '../../../base/wrap.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { Cluster, TOPIC } from '../../grader/course/cluster.ts'
import { replicaLogs } from '../../grader/course/log-files.ts'
import { HOST } from '../../grader/course/ports.ts'
import { Run } from '../../grader/course/run.ts'
import type { Stage } from '../../grader/course/stages.ts'
import { CheckFailure } from '../../grader/failure.ts'
import { interruptible } from '../../grader/interruptible.ts'
import { logsSideBySide } from '../../grader/report.ts'
import { Interrupted } from '../../grader/trial.ts'
import type { CommandContext } from '../shared/context.ts'
import { Lines } from '../shared/lines.ts'

/** Small enough that a few thousand short records fill several segments. */
const FILE_SIZES = { segmentBytes: 16 * 1024, indexIntervalBytes: 1024 }

const NODE_COMMANDS = `Type a command:
  kill N      Kill node N, as in a crash
  start N     Start node N again, with its files
`
const CLUSTER_COMMANDS = `  cut N       Cut node N off from the other nodes
  heal        Repair the network
  elect N     Make node N the leader, and keep in the ISR the nodes it can reach
  isr N...    Set the in-sync replicas, as in: isr 1 2
`
const OTHER_COMMANDS = `  logs        Show the last records of ${TOPIC}-0 in the nodes' files
  quit        Stop, and delete the files (or press Ctrl-C)
`

/** Resolves when the user has quit and the brokers are gone. Rejects with StartFailure. */
export async function launch(
  context: CommandContext,
  { shape }: Stage,
  command: readonly string[],
  { timeoutMs, firstPort }: { readonly timeoutMs: number; readonly firstPort: number },
): Promise<void> {
  const print = (line: string): void => context.log(`${line}\n`)
  await interruptible(context, async (signal) => {
    const options = { ...shape, ...FILE_SIZES, command, print, firstPort }
    const cluster = new Cluster(new Run(context, timeoutMs, signal), options)
    try {
      print(`Starting ${command.join(' ')}`)
      await cluster.open()
      await cluster.announce()
      for (const id of cluster.nodeIds) {
        print(`Node ${id}  ${HOST}:${cluster.portOf(id)}  ${cluster.dataDirOf(id)}`)
      }
      const partitions = shape.partitions === 1 ? 'one partition' : `${shape.partitions} partitions`
      print(`The topic ${TOPIC} has ${partitions}, led by node 1.\n\n${helpOf(cluster)}`)
      await control(context, cluster)
    } catch (error) {
      if (error instanceof Interrupted) return
      if (!(error instanceof CheckFailure)) throw error
      throw new StartFailure(`${error.message} ${error.failure.hint}`.trim(), EXIT_FAILURE)
    } finally {
      await cluster.close()
    }
  })
  // A pending read of standard input would keep the process alive.
  context.exit(0)
}

/** After the end of standard input, the brokers keep running until Ctrl-C. */
async function control(context: CommandContext, cluster: Cluster): Promise<void> {
  const { run } = cluster
  const lines = linesOf(context)
  const typed: string[] = []
  const readNext = () =>
    void lines.next().then(
      ({ value }) => value && typed.push(value),
      () => 0,
    )
  readNext()
  for (;;) {
    run.events.length = 0
    try {
      await run.until(() => typed.length > 0, Infinity)
      const [action = '', ...operands] = typed.pop()!.split(/[\s,]+/)
      if (action === 'quit' || action === 'exit') return
      readNext()
      if (action === 'logs') context.log(logsSideBySide(replicaLogs(cluster)))
      else if (action === 'help') context.log(helpOf(cluster))
      else await perform(cluster, action, operands)
    } catch (error) {
      if (!(error instanceof CheckFailure || error instanceof StartFailure)) throw error
      run.note(error.message)
    }
    for (const event of run.events) context.log(`${wrapText(event).join('\n')}\n`)
  }
}

async function* linesOf(context: CommandContext): AsyncGenerator<string, void> {
  const lines = new Lines()
  const texts = (all: Uint8Array[]) =>
    all.map((line) => Buffer.from(line).toString().trim()).filter(Boolean)
  for await (const chunk of context.input()) yield* texts(lines.take(chunk))
  yield* texts(lines.end())
}

function helpOf({ links }: Cluster): string {
  return NODE_COMMANDS + (links.length > 0 ? CLUSTER_COMMANDS : '') + OTHER_COMMANDS
}

async function perform(cluster: Cluster, action: string, operands: readonly string[]) {
  if (!helpOf(cluster).includes(`\n  ${action} `)) {
    throw usageFailure(`Unknown command '${action}'. Type help for a list.`)
  }
  if (action === 'heal') return cluster.heal()
  const ids = [...new Set(operands.map(Number))]
  const [id] = ids
  const isValid =
    ids.every((one) => cluster.nodeIds.includes(one)) && (action === 'isr' || ids.length === 1)
  if (id === undefined || !isValid) {
    throw usageFailure(`Expected a node from 1 to ${cluster.nodeIds.length}, as in: ${action} 1`)
  }
  if (action === 'isr') return setIsr(cluster, ids)
  if (cluster.isRunning(id) === (action === 'start')) {
    throw usageFailure(`Node ${id} is ${cluster.isRunning(id) ? 'already' : 'not'} running.`)
  }
  if (action === 'start') return cluster.restart(id)
  if (action === 'elect') return elect(cluster, id)
  if (action === 'cut') cluster.cut(id)
  else await cluster.kill(id)
  const { leader, isr } = cluster.state
  const rest = isr.filter((one) => cluster.isRunning(one) && !cluster.isCut(one))
  if (!isr.includes(id) || rest.length === 0) return
  const remedy = rest.includes(leader) ? `isr ${rest.join(' ')}` : `elect ${rest[0]}`
  cluster.run.note(`No record can be committed now. To continue, type: ${remedy}`)
}

async function elect(cluster: Cluster, id: number): Promise<void> {
  const { isr } = cluster.state
  if (!isr.includes(id)) {
    cluster.run.note(`This election is unclean: node ${id} may lack committed records.`)
  }
  const isAlone = !isr.includes(id) || cluster.isCut(id)
  const reachable = isr.filter((one) => cluster.isRunning(one) && !cluster.isCut(one))
  await cluster.elect(id, isAlone ? [id] : reachable)
}

async function setIsr(cluster: Cluster, ids: readonly number[]): Promise<void> {
  const { leader, isr } = cluster.state
  if (!ids.includes(leader)) throw usageFailure(`The ISR must include the leader, node ${leader}.`)
  const logs = replicaLogs(cluster).map(({ records }) => JSON.stringify(records))
  const lagging = ids.find((id) => !isr.includes(id) && logs[id - 1] !== logs[leader - 1])
  if (lagging !== undefined) {
    throw usageFailure(`Node ${lagging} can join the ISR once its log equals the leader's.`)
  }
  await cluster.setIsr(ids)
}
