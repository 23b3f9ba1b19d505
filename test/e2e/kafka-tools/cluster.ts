// `npx tsx test/e2e/kafka-tools/cluster.ts` administers three Apache Kafka brokers and three Samsa brokers with
// Apache Kafka's tools (cluster-steps.ts). It compares the output line by line, ignoring addresses,
// generated IDs and times. Requires Java 25 and Maven.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { KAFKA_RELEASE } from '../../../base/kafka-version.ts'
import { STEPS, type Step, type Tool, TOOLS } from './cluster-steps.ts'
import { compare, count, fail, finish } from './compare.ts'
import { type Printed, runTool } from './run-tool.ts'
import { type ComparedCluster, scratch, startComparedCluster } from './sides.ts'

/** Attempts for steps that wait on the cluster, such as for a replica to catch up. */
const MAX_TRIES = 30

/** Maps the content of each JSON file written so far to its path. */
const files = new Map<string, string>()

const clusters = [
  await startComparedCluster('Apache', KAFKA_RELEASE),
  await startComparedCluster('Samsa', KAFKA_RELEASE),
]
for (const step of STEPS) {
  const [theirs, ours] = await Promise.all(clusters.map((cluster) => run(step, cluster)))
  const text = 'tool' in step ? `${step.tool} ${step.words.join(' ')}` : JSON.stringify(step)
  console.log(text)
  if (!('ownWay' in step)) compare(text, theirs, ours)
  else if (step.ownWay.test(ours)) count('documented difference')
  else fail(`Expected ${step.ownWay} from Samsa, but got:\n${ours}`)
}
finish()

/** Runs a step, and returns the normalized output that is compared between the clusters. */
async function run(step: Step, cluster: ComparedCluster): Promise<string> {
  if ('stop' in step) await cluster.stop(step.stop)
  else if ('kill' in step) await cluster.kill(step.kill)
  else if ('start' in step) await cluster.start(step.start)
  else if ('replaceDisk' in step) await cluster.replaceDisk(step.replaceDisk)
  else {
    for (let tries = 1; ; tries++) {
      const printed = await give(step, cluster)
      const text = comparable(printed, cluster)
      if (!('until' in step) || step.until.test(text) || tries === MAX_TRIES) return text
    }
  }
  return ''
}

function give(step: Extract<Step, { tool: Tool }>, cluster: ComparedCluster): Promise<Printed> {
  const servers = ['--bootstrap-server', cluster.addresses.slice(0, 2).join(',')]
  const words = step.words.map((word) => (word.startsWith('{') ? fileOf(word) : word))
  // Some tools take a subcommand before their options.
  const all = words[0]!.startsWith('--')
    ? [...servers, ...words]
    : placed(step.tool, words, servers)
  return runTool('Apache', TOOLS[step.tool], all, { input: 'input' in step ? step.input : '' })
}

function placed(tool: Tool, words: readonly string[], servers: readonly string[]): string[] {
  return tool === 'quorum' ? [...servers, ...words] : [words[0]!, ...servers, ...words.slice(1)]
}

function fileOf(text: string): string {
  const known = files.get(text)
  if (known !== undefined) return known
  const name = path.join(scratch, `${files.size}.json`)
  writeFileSync(name, text)
  files.set(text, name)
  return name
}

function comparable({ code, out, error }: Printed, cluster: ComparedCluster): string {
  let text = `${out}\n${error}`
  for (const [i, address] of cluster.addresses.entries()) {
    text = text
      .replaceAll(address, `NODE${i + 1}`)
      .replaceAll(address.split(':')[1]!, `PORT${i + 1}`)
  }
  for (const [i, address] of cluster.controllers.entries()) {
    text = text.replaceAll(address, `CONTROLLER${i + 1}`)
  }
  const lines = text
    .replaceAll(`${scratch}/${cluster.name}`, 'HOME')
    .replace(/TopicId: \S+/g, 'TopicId: ID')
    .replace(/console-consumer-\S+/g, 'MEMBER')
    // The coordinator's broker depends on the random placement of its partition.
    .replace(/NODE\d\s+\(\d\)/, 'COORDINATOR')
    .replace(
      /^(LeaderId|LeaderEpoch|HighWatermark|MaxFollowerLag|MaxFollowerLagTimeMs): .*$/gm,
      '$1',
    )
    .replace(/^\d\s+(\S+)\s+\d+\s+\d+\s+\d{13}\s+\d{13}\s+(?=Leader|Follower)/gm, 'N $1 ')
    .split('\n')
    // Remove empty lines and stack traces.
    .filter((line) => line.trim() !== '' && !/^\s+at |^Caused by|^\s+\.\.\. \d+/.test(line))
  return [`exit ${code}`, ...lines.map((line) => line.trimEnd())].join('\n')
}
