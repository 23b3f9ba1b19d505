// `npx tsx test/e2e/kafka-tools/scripts.ts [LIST [WORDS]] [--first=N]` compares the scripts in bin/ with
// Apache Kafka's tools. It runs each case with Apache's tool on one broker and with Samsa's script
// on another, and compares the output line by line. WORDS selects the cases whose arguments contain
// that text. LIST is clients, console, admin, features, security, groups, shares or streams, or
// startup or dump-log to run that file. --first runs only the first N cases of a list. Requires
// Java 25 and Maven.
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { ADMIN_CASES } from './admin-cases.ts'
import { CASES, type Case } from './cases.ts'
import { CONSOLE_CASES } from './console-cases.ts'
import { compareDumps } from './dump-log.ts'
import { FEATURE_CASES } from './feature-cases.ts'
import { GROUP_CASES } from './group-cases.ts'
import { startMembers } from './group-members.ts'
import { SECURITY_CASES } from './security-cases.ts'
import { SHARE_CASES } from './share-cases.ts'
import { checkStartup } from './startup.ts'
import { STREAMS_CASES } from './streams-cases.ts'
import { startStreamsMembers } from './streams-members.ts'
import { compare, finish } from './compare.ts'
import { runTool } from './run-tool.ts'
import { scratch, type Side, startBroker } from './sides.ts'

/** An argument with one of these names is replaced by the path of a file with this JSON content. */
const FILES: Readonly<Record<string, unknown>> = {
  OFFSETS: { partitions: [{ topic: 'pay', partition: 0, offset: 1 }], version: 1 },
  MOVES: { version: 1, partitions: [{ topic: 'pay', partition: 0, replicas: [1] }] },
  TOPICS: { topics: [{ topic: 'pay' }], version: 1 },
}
for (const [name, content] of Object.entries(FILES)) {
  writeFileSync(path.join(scratch, name), JSON.stringify(content))
}
/** CSV files for --from-file, with the offsets of one group or of two. */
const PLANS = {
  PLAN: 'orders,0,2\norders,1,1000\n',
  QUOTED: '"orders","0","2"\norders,1,1,\n',
  MISSPELLED: 'orders,0,2\nparcles,0,0\n',
  LINES: 'lines,0,1\nlines,1,1000\n',
  PLANS: 'idle,orders,2,1\nother,pay,0,2\n"other",pay,1,0\n',
}
for (const [name, text] of Object.entries(PLANS)) writeFileSync(path.join(scratch, name), text)
/** The login module and credentials of the super user on the brokers that require SASL. */
const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const ADMIN = `username="admin" password="secret"`
writeFileSync(
  path.join(scratch, 'ADMIN'),
  `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${MODULE} ${ADMIN};\n`,
)
const NAMED = [...Object.keys(FILES), ...Object.keys(PLANS), 'ADMIN']

/** Node configurations for `kafka-storage format`. Each side gets its own data directories. */
const NODES = {
  STATIC: 'quorum.voters=1@',
  NEWEST: 'quorum.voters=1@',
  DYNAMIC: 'quorum.bootstrap.servers=',
}
for (const side of ['Apache', 'Samsa']) {
  const home = path.join(scratch, `${side}-nodes`)
  mkdirSync(home)
  for (const [name, quorum] of Object.entries(NODES)) {
    const lines = [
      'process.roles=broker,controller',
      'node.id=1',
      `controller.${quorum}localhost:9093`,
      'listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
      'controller.listener.names=CONTROLLER',
      `log.dirs=${path.join(home, name.toLowerCase())}`,
    ]
    writeFileSync(path.join(home, name), `${lines.join('\n')}\n`)
  }
}

const LISTS = {
  clients: { cases: CASES, broker: plain },
  console: { cases: CONSOLE_CASES, broker: plain },
  admin: { cases: ADMIN_CASES, broker: plain },
  features: { cases: FEATURE_CASES, broker: plain },
  security: { cases: SECURITY_CASES, broker: secured },
  groups: { cases: GROUP_CASES, broker: withMembers },
  shares: { cases: SHARE_CASES, broker: plain },
  streams: { cases: STREAMS_CASES, broker: withStreams },
}
const first = process.argv.find((word) => word.startsWith('--first='))
const caseCount = first === undefined ? Infinity : Number(first.slice('--first='.length))
if (!(caseCount > 0)) throw new Error(`Invalid ${first}: expected a positive number`)
const args = process.argv.slice(2).filter((word) => word !== first)
const wanted = args[0] as keyof typeof LISTS | 'startup' | 'dump-log' | undefined
const isOwnFile = wanted === 'startup' || wanted === 'dump-log'
const lists = wanted === undefined ? Object.values(LISTS) : isOwnFile ? [] : [LISTS[wanted]]

const [, words = ''] = args
if (wanted === undefined || wanted === 'startup') await checkStartup(words)
if (wanted === undefined || wanted === 'dump-log') await compareDumps()
for (const { cases, broker } of lists) {
  const [apaches, ours] = await Promise.all([broker('Apache'), broker('Samsa')])
  const chosen = cases.filter((each) => each.words.join(' ').includes(words))
  for (const one of chosen.slice(0, caseCount)) {
    const second = one.onFirstBroker ? apaches : ours
    const results = await Promise.all([run(one, apaches, 'Apache'), run(one, second, 'Samsa')])
    compare(`${one.tool}.sh ${one.words.join(' ')}`, ...results)
  }
}
finish()

/** Both tools run against Samsa for these cases. */
function plain(): Promise<number> {
  return startBroker('Samsa')
}

/** Starts Apache Kafka with consumer groups. Both tools run against Apache Kafka for these cases. */
async function withMembers(): Promise<number> {
  const port = await startBroker('Apache')
  await startMembers(port)
  return port
}

/** Starts a broker with streams groups: Apache Kafka for Apache's tool, Samsa for the script. */
async function withStreams(side: Side): Promise<number> {
  const port = await startBroker(side, { 'group.streams.initial.rebalance.delay.ms': '0' })
  await startStreamsMembers(port)
  return port
}

/**
 * Starts a broker with SASL, ACLs and delegation tokens: Apache Kafka for Apache's tool, and Samsa
 * for the script in bin/.
 */
function secured(side: Side): Promise<number> {
  return startBroker(side, {
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.plaintext.plain.sasl.jaas.config': `${MODULE} ${ADMIN} user_admin="secret";`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin;User:ANONYMOUS',
    'delegation.token.secret.key': 'secret of the cluster',
  })
}

async function run(one: Case, port: number, side: Side): Promise<string> {
  const { tool, words, input } = one
  const address = `localhost:${port}`
  const home = path.join(scratch, `${side}-nodes`)
  const server = one.isAlone ? [] : ['--bootstrap-server', address]
  const given = words
    .filter((word) => word !== '')
    .map((word) => (NAMED.includes(word) ? path.join(scratch, word) : word))
    .map((word) => (word in NODES ? path.join(home, word) : word))
  const all = one.serverLast ? [...given, ...server] : [...server, ...given]
  const logLevel = one.comparesWarnings ? 'WARN' : 'OFF'
  const { code, out, error } = await runTool(side, tool, all, { input, logLevel })
  // The rest of standard error is a table of options or a stack trace.
  const first = one.comparesError ? error.trimStart().split('\n')[0]! : ''
  // Without a Log4j configuration, Apache's tools log to standard output.
  const logged = /^.*\bWARN (?:\S+ - )?(.*)\n/gm
  const warnings = one.comparesWarnings ? [...(error + out).matchAll(logged)] : []
  const rest = one.comparesWarnings ? out.replace(logged, '').trimStart() : out
  const said = warnings.map(([, sentence]) => `${sentence}\n`).join('') + rest
  const text = comparable(said.replaceAll(home, 'HOME'), address)
  const message = comparable(first.replaceAll(home, 'HOME').replace(/^samsa: /, ''), address)
  return `exit ${code}\nerror: ${message}\n${one.isUnordered ? sorted(text) : text}`
}

function sorted(text: string): string {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .sort()
    .join('\n')
}

/** Masks or removes the parts of the output that differ from broker to broker. */
function comparable(text: string, address: string): string {
  return text
    // Remove generated group names first, because some are 22 characters long, like an ID.
    .replace(/^console-consumer-\d+\n/gm, '')
    .replaceAll(address.replace('localhost', '127.0.0.1'), 'ADDRESS')
    .replaceAll(address, 'ADDRESS')
    .replaceAll(address.replace('localhost:', ''), 'PORT')
    .replace(/(Cluster ?I[dD]: +)\S+/, '$1ID')
    .replace(/(HighWatermark: +|^\d+ +\t\S+\t)\d+/gm, '$1OFFSET')
    .replace(/\b1\d{12}\b|\b\d+ ms ago */g, 'TIME')
    .replace(/TopicId: \S+/g, 'TopicId: ID')
    .replace(/^\S{22}$|(?<=directory\.id=)\S{22}/gm, 'ID')
    .replace(/Epoch: \d+$/gm, 'Epoch: OFFSET')
    // Mask the ID, HMAC and timestamps of delegation tokens.
    .replace(/tokenId : \S{22}/g, 'tokenId : ID')
    .replace(/^\S{22} {1,}\S{86}==/gm, 'ID HMAC')
    .replace(/\d{4}-\d\d-\d\dT\d\d:\d\d/g, 'MINUTE')
    .replace(/CreateTime:\d+/g, 'CreateTime:TIME')
    // Mask the generated IDs of classic members.
    .replace(/\b(old-)[0-9a-f-]{36}/g, '$1ID')
    .replace(/(?<=^mixed +)[\w-]{22}(?= )/gm, 'ID')
    // Samsa adds a suggestion that Apache Kafka's message does not have.
    .replace(/ \(did you mean .*\)/, '')
    // Apache's tools list these values in a different order on each run.
    .replace(
      /(?<=^Invalid state list .* are: |one of the following scenarios: |takes one of these options: ).*/gm,
      'ALL',
    )
    .trimEnd()
}
