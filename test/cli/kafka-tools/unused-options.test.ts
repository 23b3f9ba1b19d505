// Every option and property of a script acts, causes a warning, or is rejected.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { parseToolOptions } from '../../../src/cli/kafka-tools/options.ts'
import { runKafkaTool, runTool, TOOLS } from '../../../src/cli/kafka-tools/tools.ts'
import { commandLines } from '../../e2e/kafka-tools/command-lines.ts'
import { Sandbox } from '../../e2e/kafka-tools/sandbox.ts'
import { sampledTest } from '../../support/full-test.ts'
import { sampleOf } from '../../support/sample.ts'

const RUNS_ONLY_ONCE = /^\S+ --(delete|remove|expire|create)/
const lines = (await commandLines()).filter(({ ownOption }) => ownOption !== undefined)

sampledTest(8).each(Object.keys(TOOLS))('%s reads the options that it declares', async (name) => {
  const tool = await TOOLS[name]!()
  let sandbox = await Sandbox.start()
  onTestFinished(() => sandbox.stop())
  const unread: string[] = []
  const own = lines.filter(({ line }) => line.split(' ')[0] === name)
  for (const { line } of sampleOf(own)) {
    // The consumers must not wait for records that never come.
    const quick = line.replace(/ 3000\b/, /--(group|from-latest)/.test(line) ? ' 300' : '$&')
    const options = parseToolOptions(tool.declaration, sandbox.words(quick).slice(1))
    const context = sandbox.context()
    const code = await runTool(context, tool, options).catch((error) => {
      if (!['ToolFailure', 'ToolError', 'StartFailure'].includes(error.name)) throw error
    })
    if (code !== 0 || context.printed.out.includes('\nError: ')) continue
    for (const option of options.unread()) {
      if (!context.printed.error.includes(`--${option} has no effect`))
        unread.push(`${line}: --${option}`)
    }
    if (!RUNS_ONLY_ONCE.test(line)) continue
    await sandbox.stop()
    sandbox = await Sandbox.start()
  }
  expect(unread).toEqual([])
})

/** The tests that change nothing share this broker. */
let shared: Sandbox
let initialState: string[]
beforeAll(async () => {
  shared = await Sandbox.start()
  initialState = await shared.state()
})
afterAll(() => shared.stop())

const offsets = (...all: number[]) =>
  JSON.stringify({ partitions: all.map((offset) => ({ topic: 't', partition: 0, offset })) })

sampledTest(10).each([
  [
    'topics --list --partitions 3',
    0,
    '--list ignores --partitions, which applies only to --create',
  ],
  ['topics --list t', 0, 'Ignoring arguments that belong to no option'],
  ['topics --list --exclude-internal=false', 0, 'Ignoring the value of --exclude-internal'],
  ['topics --list --command-config SETTINGS', 0, 'Ignoring retention.ms'],
  ['topics --alter --topic t --replication-factor 1', 0, '--alter ignores --replication-factor'],
  ['topics --describe --topic-id TOPIC_ID', 0, 'Topic: u'],
  ['configs --describe --topic t --force', 0, '--force has no effect in Samsa'],
  ['cluster list-endpoints -C CONTROLLER', 0, 'null controller'],
  [
    'console-consumer --topic t --partition 0 --offset 0 --max-messages 1 --command-property a.b=1',
    0,
    'Ignoring a.b',
  ],
  ['delete-records --offset-json-file /same', 0, 'duplicate topic partitions: t-0'],
  ['delete-records --offset-json-file /different', 1, 'duplicate topic partitions: t-0'],
  ['topics --alter --topic t --partitions 2 --config retention.ms=1', 1, 'kafka-configs.sh'],
  ['topics --alter --topic t --partitions 2 --replication-factor 3', 1, '[replication-factor]'],
  ['topics --alter --topic t --replica-assignment 1,1', 1, '[partitions]'],
  ['topics --create --topic n --config cleanup.policy compact', 1, 'key=val'],
  ['topics --create --topic n --partitions 6 --replica-assignment 1,1', 1, '[partitions]'],
  [
    'leader-election --election-type unclean --all-topic-partitions --partition 0',
    1,
    'only allowed',
  ],
  ['share-groups --delete-offsets --group shared --all-groups --topic t', 1, '[all-groups]'],
])('%s exits with %i and changes nothing', async (line, code, text) => {
  const context = shared.context()
  context.addFile('/same', offsets(0, 0))
  context.addFile('/different', offsets(1, 2))
  expect(await runKafkaTool(context, shared.words(line))).toBe(code)
  expect((context.printed.out + context.printed.error).replace(/\s+/g, ' ')).toContain(text)
  expect(await shared.state()).toEqual(initialState)
})

test('metadata-quorum prints the cluster ID with --bootstrap-controller', async () => {
  const context = shared.context()
  const line = 'metadata-quorum describe --status --bootstrap-controller CONTROLLER'
  expect(await runKafkaTool(context, shared.words(line))).toBe(0)
  expect(context.printed.out).toMatch(/^ClusterId: +\S{22}\n/)
})
