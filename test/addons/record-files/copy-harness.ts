// Copies a topic between clusters with real registries, by each route that Samsa has.
import assert from 'node:assert/strict'
import { onTestFinished } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { calls } from '../../../src/addons/console/calls.ts'
import { ClusterSession } from '../../../src/addons/console/cluster-session.ts'
import type { WriteResult } from '../../../src/addons/console/contract.ts'
import { parseImport } from '../../../src/addons/console/import.ts'
import { exportRecords } from '../../../src/addons/console/export.ts'
import {
  initialProgress,
  runImport,
  summarizeFile,
} from '../../../src/addons/console/page/produce/import-run.ts'
import { searchInCurrentThread } from '../../../src/addons/console/start-search.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import type { CommandContext } from '../../../src/cli/shared/context.ts'
import {
  Client,
  consume,
  type ConsumedRecord,
  type Partitioner,
} from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fakeContext } from '../../cli/fake-context.ts'

export type Cluster = Awaited<ReturnType<typeof startCluster>>

export async function startCluster(schemaRegistry = true) {
  const kafka = await startKafka({ schemaRegistry })
  const url = schemaRegistry ? kafka.schemaRegistryUrl : ''
  const bootstrap = [{ host: '127.0.0.1', port: Number(kafka.bootstrapServers.split(':').at(-1)) }]
  const connection = { network: tcpNetwork(), clock: systemClock(), bootstrap }
  const client = new Client(connection)
  onTestFinished(async () => {
    await client.close()
    await kafka.stop()
  })
  // The fixture's registry has no topic, unlike that of a broker.
  if (schemaRegistry) await client.topic('_schemas', true)
  const request = async (path: string, body?: object) => {
    const headers = { 'content-type': 'application/json' }
    const post = body && { method: 'POST', headers, body: JSON.stringify(body) }
    const response = await fetch(url + path, post)
    assert(response.ok, `${path}: ${await response.clone().text()}`)
    return JSON.parse(await response.text())
  }
  return {
    url,
    client,
    request,
    register: async (subject: string, schema: object): Promise<number> =>
      (await request(`/subjects/${subject}/versions`, schema)).id,
    /** Runs a command. With `isFile`, its input can be read twice. */
    async samsa(
      line: string,
      text = '',
      { isFile = false, ...more }: Partial<CommandContext> & { isFile?: boolean } = {},
    ) {
      const input = async function* () {
        for (const piece of text.split(/(?<=\n)/)) yield Buffer.from(piece)
      }
      const context = fakeContext({
        network: async () => tcpNetwork(),
        clock: systemClock(),
        input,
        ...(isFile && { inputFile: input }),
        ...more,
      })
      const code = await runCommand(context, [
        ...line.trim().split(/ +/),
        '-b',
        kafka.bootstrapServers,
      ])
      return { code, ...context.printed }
    },
    async records(topic: string): Promise<ConsumedRecord[]> {
      client.invalidateTopic(topic)
      const found: ConsumedRecord[] = []
      for await (const batch of consume(client, topic, { codecs: new Codecs() }))
        found.push(...batch)
      return found.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset)
    },
    console(hasRegistry: boolean): ClusterSession {
      const registry = hasRegistry ? { ...connection, url } : undefined
      const session = new ClusterSession({
        ...connection,
        random: seededRandom(1),
        fs: fakeContext().fs,
        startSearch: searchInCurrentThread(connection, registry),
        registry,
        version: 'test',
        consoleCommand: 'samsa console',
        firstRecord: '',
        isReadOnly: false,
        dataDirectories: [],
      })
      onTestFinished(() => session.close())
      return session
    },
  }
}

export async function download(session: ClusterSession, topic: string): Promise<string> {
  let text = ''
  for await (const piece of exportRecords(session, { topic, partitions: null, format: 'jsonl' }))
    text += piece
  return text
}

/** Imports a file as the dialog does by default. Rejects if the file is refused. */
export async function importFile(
  session: ClusterSession,
  topic: string,
  text: string,
  partitioner?: Partitioner,
) {
  const { signal } = new AbortController()
  const source = {
    topic,
    file: new File([text], 'dump.jsonl'),
    form: {},
    partitioner,
    parse: (request) => parseImport(session, request),
  }
  const summary = await summarizeFile(source, signal)
  const write = (records) =>
    calls.write(session, { topic, records }, signal) as Promise<WriteResult>
  const options = { ...source, keepsPartitions: undefined, signal, write, keep: () => undefined }
  await runImport(options, initialProgress(summary))
}
