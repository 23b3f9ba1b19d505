// The files of a move to other machines: settings of the new nodes, reassignments, and shell
// scripts around Apache Kafka's own tools. Each script may be run again after an interruption.
// Knows nothing of the launcher: the old nodes come with the commands that stop them.
import type { Address } from '../../../net/network.ts'
import { posixWord } from '../../platform/shell.ts'
import { size } from '../../log/print.ts'
import { addressText } from '../plan.ts'
import { allowedUrls, type ApacheSettings, settingsText } from './apache-settings.ts'
import type { ReassignmentStep } from './reassignments.ts'
import { nodesNamed } from './survey.ts'

export interface MovingNode {
  readonly id: number
  readonly address: Address
  /** undefined: it has no vote. */
  readonly controller: Address | undefined
}

export interface OldNode extends MovingNode {
  readonly directoryId: string
  /** A shell command that returns when it has ended, also where it had before. */
  readonly stop: string
}

export interface Move {
  readonly clusterId: string
  /** The oldest Apache Kafka that can join, such as 4.4. */
  readonly release: string
  readonly oldNodes: readonly OldNode[]
  readonly newNodes: readonly MovingNode[]
  /** Of one old node. */
  readonly settings: ApacheSettings
  readonly steps: readonly ReassignmentStep[]
  /** The metadata log names the voters already. */
  readonly hasNamedVoters: boolean
  /** Its level lets brokers refuse new partitions. */
  readonly canCordon: boolean
  /** How the tools log in, as an absolute path. */
  readonly clientFile: string | undefined
  /** Absolute path of the file that keeps the old nodes from starting again. */
  readonly retirementMarker: string
  /** A shell command for the very end. */
  readonly end: string
}

/** By name. */
export function moveFiles(move: Move): Map<string, string> {
  const files = new Map([
    ['README.txt', readMe(move)],
    ['tools.sh', toolsScript(move)],
    ['1-prepare.sh', prepareScript(move)],
    ['3-partitions.sh', partitionsScript(move)],
    ['4-retire.sh', retireScript(move)],
  ])
  for (const node of move.newNodes) {
    files.set(`node${node.id}.properties`, nodeSettings(move, node))
    files.set(`2-node${node.id}.sh`, nodeScript(move, node))
  }
  for (const [i, { partitions }] of move.steps.entries()) {
    const rows = partitions.map((each) => `  ${JSON.stringify(each)}`).join(',\n')
    files.set(stepFile(i), `{"version":1,"partitions":[\n${rows}\n]}\n`)
  }
  return files
}

/** What a later plan has to remove. */
export const MOVE_FILE = /^(step\d+\.json|2-node\d+\.sh|node\d+\.properties)$/

function stepFile(index: number): string {
  return `step${index + 1}.json`
}

export function serversOf(nodes: readonly MovingNode[]): string {
  return nodes.map(({ address }) => addressText(address)).join(',')
}

function idsOf(nodes: readonly MovingNode[]): number[] {
  return nodes.map(({ id }) => id)
}

/** The commands in their order, for the README and the terminal. */
export function stepsText({ newNodes, steps }: Move): string {
  const count = steps.reduce((sum, { partitions }) => sum + partitions.length, 0)
  const bytes = steps.reduce((sum, step) => sum + step.bytes, 0)
  const rows = [
    ['sh 1-prepare.sh', 'here: lets the voters change, for good'],
    ...newNodes.map(({ id, address }) => [
      `sh 2-node${id}.sh`,
      `on ${address.host}: starts node ${id}`,
    ]),
    [
      'sh 3-partitions.sh',
      `here: moves ${counted(count, 'partition')}, ${size(bytes)}, in ${counted(steps.length, 'step')}`,
    ],
    ['(your clients)', `bootstrap.servers=${serversOf(newNodes)}`],
    ['sh 4-retire.sh', 'here: stops the old nodes and forgets them'],
  ]
  return rows.map(([command, what]) => `  ${command!.padEnd(18)}  ${what}\n`).join('')
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

function readMe(move: Move): string {
  const { clusterId, release, oldNodes, newNodes, settings } = move
  const files = [...settings.settings].filter(([name]) => name.endsWith('store.location'))
  const needed = [...files.map(([, file]) => file), settings.jaasFile, move.clientFile]
  const lines = [...new Set(needed)].flatMap((file) => (file === undefined ? [] : `  ${file}\n`))
  const secrets =
    lines.length === 0
      ? ''
      : `\nEach new machine needs these files, with a certificate for its own name:\n${lines.join('')}`
  return `Moves cluster ${clusterId} from ${nodesNamed(idsOf(oldNodes))}
to ${nodesNamed(idsOf(newNodes))} while its clients go on.

Every machine needs Java 17, an unpacked Apache Kafka ${release} or later, and a copy
of this folder. The data of a new node lies in that copy, unless you change
log.dirs in its settings first. All machines have to reach these addresses:
${[...oldNodes, ...newNodes].map((node) => `  node ${node.id}: ${portsOf(node)}\n`).join('')}${secrets}
In this order, with KAFKA=/the/folder/of/apache-kafka in the environment:
${stepsText(move)}
Every script can be run again after an interruption. Before the last one the
old nodes still run, and partitions can go back to them.

Clients that run follow the move. One that starts after the last script and
knows only the old addresses cannot connect: change bootstrap.servers before.

Partitions are copied at 50 MB/s for each node; THROTTLE=BYTES sets another
rate. Where topics were made or deleted since, write the plan again: it leaves
out what has moved. Never start the old nodes after the last script: it marks
their directory, so that samsa cluster start refuses to.
`
}

function portsOf({ address, controller }: MovingNode): string {
  return [address, ...(controller === undefined ? [] : [controller])].map(addressText).join(', ')
}

function nodeSettings(move: Move, { id, address, controller }: MovingNode): string {
  const settings = new Map(move.settings.settings)
  for (const name of OF_ONE_NODE) settings.delete(name)
  const listeners = [`PLAINTEXT://${addressText(address)}`]
  if (controller !== undefined) listeners.push(`CONTROLLER://${addressText(controller)}`)
  // Old and new ones: a controller that knows only dead addresses cannot find the others.
  const voters = [...move.newNodes, ...move.oldNodes].flatMap((node) => node.controller ?? [])
  const own = new Map([
    ['process.roles', controller === undefined ? 'broker' : 'broker,controller'],
    ['node.id', `${id}`],
    ['listeners', listeners.join(',')],
    ['controller.quorum.bootstrap.servers', voters.map(addressText).join(',')],
    ['log.dirs', `node${id}`],
  ])
  const all = { ...move.settings, settings: new Map([...own, ...settings, ...own]) }
  return settingsText(all, `Node ${id}, on ${address.host}.`)
}

const OF_ONE_NODE = [
  'advertised.listeners',
  'broker.id',
  'controller.quorum.voters',
  'controller.quorum.auto.join.enable',
  'log.dir',
]

/** Options are those that every release since 4.0 takes. */
function toolsScript({ oldNodes, newNodes, clientFile }: Move): string {
  return `# Read by the other scripts.
: "\${KAFKA:?set it to the folder of an unpacked Apache Kafka}"
OLD=${posixWord(serversOf(oldNodes))}
NEW=${posixWord(serversOf(newNodes))}
# A file of client properties, where the cluster asks for a login.
CLIENT=\${CLIENT-${posixWord(clientFile ?? '')}}

# tool NAME WORDS...: one of Apache Kafka's tools, at $SERVERS.
tool() {
  name=$1
  shift
  if [ "$name" = cluster ]; then
    "$KAFKA/bin/kafka-cluster.sh" "$@" --bootstrap-server "$SERVERS" \${CLIENT:+--config "$CLIENT"}
  else
    "$KAFKA/bin/kafka-$name.sh" --bootstrap-server "$SERVERS" \\
      \${CLIENT:+--command-config "$CLIENT"} "$@"
  fi
}

# patiently WORDS...: again while it fails, as during an election or another change of the voters.
patiently() {
  tries=30
  until "$@"; do
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || return 1
    sleep 2
  done
}

# Sets $voters to the line that names them.
find_voters() {
  voters=$(tool metadata-quorum describe --status) || return 1
  voters=$(echo "$voters" | grep '^CurrentVoters')
}

# votes ID, after find_voters.
votes() { echo "$voters" | grep -q "\\"id\\": *$1,"; }
`
}

function script(about: string, servers: string, body: string): string {
  return `#!/bin/sh\n# ${about}\nset -eu\ncd "$(dirname "$0")"\n. ./tools.sh\nSERVERS=${servers}\n\n${body}`
}

function prepareScript({ hasNamedVoters }: Move): string {
  const body = hasNamedVoters
    ? 'echo "The voters of this cluster can change already."\n'
    : 'tool features upgrade --feature kraft.version=1\n'
  return script('Lets the metadata log name the voters. There is no way back.', '$OLD', body)
}

function nodeScript(
  { clusterId, settings }: Move,
  { id, address, controller }: MovingNode,
): string {
  const file = `node${id}.properties`
  const { jaasFile } = settings
  const options = [
    ...allowedUrls(settings).map(posixWord),
    '"${KAFKA_OPTS-}"',
    ...(jaasFile === undefined ? [] : [posixWord(`-Djava.security.auth.login.config=${jaasFile}`)]),
  ]
  const login = options.length === 1 ? '' : `KAFKA_OPTS=${options.join("' '")} \\\n    `
  const own = posixWord(addressText(address))
  const start = `has_joined() { tool cluster list-endpoints | grep -Eq '^${id}[[:space:]]'; }

if ! has_joined; then
  "$KAFKA/bin/kafka-storage.sh" format --ignore-formatted --config ${file} \\
    --cluster-id=${posixWord(clusterId)}${controller === undefined ? '' : ' --no-initial-controllers'}
  ${login}LOG_DIR=$PWD/node${id}-logs "$KAFKA/bin/kafka-server-start.sh" -daemon "$PWD/${file}"
  patiently has_joined || { echo "Node ${id} has not joined: see node${id}-logs." >&2; exit 1; }
fi
echo Node ${id} runs at ${own}.
`
  const vote = `
# The tool reads the node and its login from one file.
both=$(mktemp)
trap 'rm -f "$both"' EXIT
cat ${file} \${CLIENT:+"$CLIENT"} >"$both"
get_vote() {
  find_voters || return 1
  votes ${id} ||
    "$KAFKA/bin/kafka-metadata-quorum.sh" --bootstrap-server "$SERVERS" \\
      --command-config "$both" add-controller
}
patiently get_vote
echo Node ${id} votes.
`
  const about = `On ${address.host}: formats the directory of node ${id} and starts it.`
  return script(about, '$OLD', controller === undefined ? start : start + vote)
}

function partitionsScript({ oldNodes, steps, canCordon }: Move): string {
  const cordon = `# New partitions go to the new nodes from now on.
for id in ${idsOf(oldNodes).join(' ')}; do
  tool configs --alter --entity-type brokers --entity-name "$id" --add-config 'cordoned.log.dirs=*'
done

`
  const moves = steps.map(({ partitions, bytes }, i) => {
    const what = `Step ${i + 1} of ${steps.length}: ${counted(partitions.length, 'partition')}, ${size(bytes)}`
    return `echo '${what}'\nmove ${stepFile(i)}\n`
  })
  const body = `move() {
  told=$(tool reassign-partitions --execute --additional --reassignment-json-file "$1" \\
    --throttle "\${THROTTLE:-50000000}") || { echo "$told" >&2; exit 1; }
  # The last --verify takes the throttle away. A broker may hear of the end a moment late.
  doubts=0
  while :; do
    told=$(tool reassign-partitions --verify --reassignment-json-file "$1") || true
    if left=$(echo "$told" | grep -c 'still in progress'); then
      echo "  $left still on their way"
    elif echo "$told" | grep -q 'is complete' && ! echo "$told" | grep -q 'rather than'; then
      return
    else
      doubts=$((doubts + 1))
      [ "$doubts" -lt 10 ] || { echo "$told" >&2; exit 1; }
    fi
    sleep 2
  done
}

${moves.join('')}echo 'All partitions have moved.'
`
  const about = 'Moves the partitions to the new nodes, step by step.'
  return script(about, '$OLD,$NEW', (canCordon ? cordon : '') + body)
}

function retireScript({ oldNodes, newNodes, retirementMarker, end }: Move): string {
  const newVoters = idsOf(newNodes.filter(({ controller }) => controller !== undefined))
  let voting = newVoters.length + oldNodes.filter(({ controller }) => controller).length
  const retired = oldNodes.map(({ id, controller, directoryId, stop }) => {
    const unvote = `patiently take_vote ${id} ${posixWord(directoryId)}\n`
    // A controller of Apache Kafka that loses its vote while it runs may not find the others. Of
    // two voters both have to run, though.
    const leave =
      controller === undefined
        ? `${stop}\n`
        : voting-- > 2
          ? `${stop}\n${unvote}`
          : `${unvote}${stop}\n`
    return `${leave}patiently forget ${id}\n\n`
  })
  const body = `topics=$(tool topics --describe)
if echo "$topics" | grep -E 'Replicas: ([0-9]+,)*(${idsOf(oldNodes).join('|')})(,|[[:space:]]|$)' >&2; then
  echo 'These partitions are still on old nodes: write the plan again, and run 3-partitions.sh.' >&2
  exit 1
fi
patiently find_voters
for id in ${newVoters.join(' ')}; do
  votes "$id" || { echo "Node $id has no vote yet: run 2-node$id.sh on its machine." >&2; exit 1; }
done

# samsa cluster does not start nodes in a directory with this file.
echo 'These nodes were retired by 4-retire.sh. Do not start them again.' >${posixWord(retirementMarker)}

take_vote() {
  find_voters || return 1
  ! votes "$1" ||
    tool metadata-quorum remove-controller --controller-id "$1" --controller-directory-id="$2"
}
forget() {
  told=$(tool cluster unregister --id "$1" 2>&1) || echo "$told" | grep -Eqi 'not.*registered' || return 1
  echo "Node $1 has left the cluster."
}

${retired.join('')}${end}
`
  return script('Stops the old nodes, takes their votes and forgets them.', '$NEW', body)
}
