// The commands and add-ons of the matrix.
import assert from 'node:assert/strict'
import { silentLogger as log } from '../../../base/logger.ts'
import { seededRandom } from '../../../base/random.ts'
import { calls } from '../../../src/addons/console/calls.ts'
import { ClusterSession } from '../../../src/addons/console/cluster-session.ts'
import { Schemas } from '../../../src/addons/console/schemas.ts'
import { runSearch } from '../../../src/addons/console/search.ts'
import { writeInOrder } from '../../../src/addons/console/write-in-order.ts'
import { startBridge } from '../../../src/addons/mqtt/bridge/bridge.ts'
import { parseAnyRoute } from '../../../src/addons/mqtt/routes.ts'
import { examine } from '../../../src/addons/registry/bundled-formats.ts'
import { KafkaStore, openRegistryPort, Registry } from '../../../src/addons/registry/index.ts'
import { openProxyPort, RestProxy } from '../../../src/addons/rest-proxy/index.ts'
import { KafkaStreams, Serdes, StreamsBuilder } from '../../../src/addons/streams/index.ts'
import { NETWORK } from '../../../src/addons/streams/options.ts'
import { startBrokerOn } from '../../../src/broker/broker.ts'
import { mirror } from '../../../src/cli/mirror/command.ts'
import { Client } from '../../../src/client/index.ts'
import { callRest } from '../../../src/net/rest/call.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { FakeMqttBroker } from '../../addons/mqtt/fake-mqtt-broker.ts'
import type { Scene } from './scene.ts'

/** Reads `values` from the input topic, or writes them. Rejects with the message for the user. */
type Round = (values: string[]) => Promise<unknown>
/** A cell that takes `output` gets a topic of its own, which is disturbed like the input. */
type Cell = (scene: Scene, output: string) => Round | Promise<Round>

export const CELLS: Readonly<Record<string, Cell>> = {
  consume: bounded((scene) => scene.run(`consume ${scene.input} --from-beginning`)),
  'consume --group': bounded((scene, id) =>
    scene.run(`consume ${scene.input} --from-beginning -g ${id}`),
  ),
  'consume --partition': (scene) => async (values) => {
    await scene.inputWritten
    const text = await scene.run(`consume ${scene.input} --from-beginning --partition 1`)
    assertHas(
      text,
      values.filter((value) => value.endsWith('1')),
    )
  },
  'consume --follow': follower('consume TOPIC --from-beginning -f'),
  'consume --follow --group': follower('consume TOPIC --from-beginning -f -g TOPIC-a'),
  'consume --follow, started later': (scene) => (values) =>
    follower('consume TOPIC --from-beginning -f')(scene)(values),
  'consume --follow --regex, started later': (scene) => (values) =>
    follower('consume TOPIC --regex --from-beginning -f')(scene)(values),
  'kafka-console-consumer': follower(
    'kafka console-consumer --topic TOPIC --from-beginning --group TOPIC-b',
  ),
  export: bounded(async (scene, id) => {
    await scene.run(`export /${id} -t ${scene.input}`)
    return textUnder(scene, `/${id}`)
  }),
  'topics describe': report('topics describe TOPIC', /partition 1 .* end \d/),
  'groups list': report('groups list', /^/),
  'groups reset': report('groups reset TOPIC-c --topic TOPIC --to-latest', /-in/),
  'transactions list': report('transactions list', /^/),
  'kafka-get-offsets': report('kafka get-offsets --topic TOPIC', /:1:\d/),
  'kafka-consumer-perf-test': report(
    'kafka consumer-perf-test --topic TOPIC --num-records 1 --timeout 100000',
    /, [1-9]\d*, /,
  ),
  produce: (scene, output) => async (values) => {
    const { type, endInput, ended } = scene.launch(`produce ${output}`)
    type(padded(values))
    endInput()
    await ended
    await scene.sees(values, () => scene.read(output))
  },
  'produce, left open': writer('produce'),
  'kafka-console-producer': writer('kafka console-producer --topic'),
  'kafka-producer-perf-test': (scene, output) => async () => {
    const load = '--num-records 30 --record-size 100 --throughput -1'
    assert.match(
      await scene.run(`kafka producer-perf-test --topic ${output} ${load}`),
      /^30 records/m,
    )
  },
  'seed --reload': (scene) => async (values) => {
    const topic = `${scene.name}-out-seed`
    const records = values.map((value) => ({ value }))
    const seed = { topics: { [topic]: { replicas: 2, records } } }
    scene.fs.mkdir('/seed')
    writeFile(scene.fs, '/seed/seed.yaml', Buffer.from(JSON.stringify(seed)))
    await scene.run('seed /seed --reload -y')
    await scene.sees(values, () => scene.read(topic))
  },
  mirror(scene) {
    const { ended, printed } = startMirror(scene, '--memory -p 7001 --refresh 2s')
    const bootstrap = [{ host: 'localhost', port: 7001 }]
    const copy = new Client({ clock: scene.cluster.clock, network: scene.local, bootstrap })
    scene.cleanUps.push(() => copy.close())
    return async (values) => {
      await scene.sees(values, () => scene.read(scene.input, copy), ended)
      if (scene.name !== 'recreated-topic') assert.doesNotMatch(printed.out, /Deleted topic/)
    }
  },
  'mirror --once': bounded(async (scene, id) => {
    await startMirror(scene, `--once -p 7002 -d /${id}`).ended
    return textUnder(scene, `/${id}`)
  }),
  'console records': consoleCell(async (session, topic) => {
    const request = { topic, partitions: null, place: { at: 'newest' }, count: 50 } as const
    return calls.records(session, request, new AbortController().signal)
  }),
  'console search': consoleCell(async (session, topic) => {
    const lines: unknown[] = []
    const request = { topic, partitions: null, text: '-' }
    for await (const line of calls.search(session, request, new AbortController().signal))
      lines.push(line)
    return lines
  }),
  'console produce'(scene, output) {
    const session = sessionOf(scene)
    return async (values) => {
      const records = padded(values).map((value) => ({ key: null, value: Buffer.from(value) }))
      const { failure } = await writeInOrder(await session.client(), output, records)
      assert(failure === null, failure?.error)
      await scene.sees(values, () => scene.read(output))
    }
  },
  async 'REST produce'(scene, output) {
    const call = await startProxy(scene, 7003)
    return async (values) => {
      const text = await call(`/topics/${output}`, {
        records: values.map((one) => ({ value: btoa(one) })),
      })
      assert(!/"error":"/.test(text), text)
      await scene.sees(values, () => scene.read(output))
    }
  },
  async 'REST consumer'(scene) {
    const [call, group] = [await startProxy(scene, 7004), `/consumers/${scene.name}-rest`]
    await call(group, { name: 'one', 'auto.offset.reset': 'earliest' })
    await call(`${group}/instances/one/subscription`, { topics: [scene.input] })
    let text = ''
    return (values) =>
      scene.sees(
        ofOldPartitions(values).map(btoa),
        async () => (text += await call(`${group}/instances/one/records`)),
      )
  },
  async 'schema registry'(scene, topic) {
    const [address, network] = [{ host: 'localhost', port: 7005 }, scene.local]
    const identity = { ...address, scheme: 'http', isEligible: true } as const
    const client = clientOptionsOf(scene)
    const tls = () => assert.fail('no TLS')
    const store = new KafkaStore({
      client,
      topic,
      groupId: topic,
      level: 'NONE',
      replicationFactor: 2,
      log,
      network,
      identity,
      tls,
    })
    const registry = new Registry(store, { examine, close: () => undefined }, '1')
    const port = await openRegistryPort({ network, clock: client.clock, log, address })
    port.serve((request) => registry.serve(request))
    scene.cleanUps.push(() => Promise.all([port.close(), registry.close()]))
    return async (values) => {
      // A request to the registry times out sooner than a failover completes.
      await scene.inputWritten
      for (const value of values)
        await rest(scene, 7005, `/subjects/${value}/versions`, { schema: '"int"' })
      await scene.sees(values, () => scene.read(topic))
    }
  },
  streams(scene, output) {
    const { clock, network } = scene.cluster
    const text = { key: Serdes.string, value: Serdes.string }
    const builder = new StreamsBuilder()
    const stream = builder.stream(scene.input, text).filter((_, value) => value!.includes('-'))
    stream.to(output, text)
    // A count would stop the application when its input is recreated.
    stream.toTable()
    const running = new Promise((_, failed) => {
      const options = {
        applicationId: `${scene.name}-app`,
        bootstrapServers: scene.server,
        clock,
        [NETWORK]: network,
        failed,
      }
      const streams = new KafkaStreams(builder.build(), options)
      scene.cleanUps.push(() => streams.close())
      streams.start().catch(failed)
    })
    return (values) => scene.sees(ofOldPartitions(values), () => scene.read(output), running)
  },
  async 'MQTT inbound'(scene, output) {
    const { broker, running } = await bridge(scene, 7006, `in/# => ${output}`)
    await scene.until('a subscription', async () => broker.subscribed.size > 0, running)
    return (values) => {
      for (const value of values) broker.publish(`in/${value}`, value)
      return scene.sees(values, () => scene.read(output), running)
    }
  },
  async 'MQTT outbound'(scene) {
    const { broker, running } = await bridge(scene, 7007, `out/{key} <= ${scene.input} retain`)
    return (values) => scene.sees(ofOldPartitions(values), () => broker.published.join(), running)
  },
}

/** Like Java's consumer, some readers take minutes to discover an added partition. */
function ofOldPartitions(values: string[]): string[] {
  return values.slice(0, 2)
}

/** Makes values large enough to exceed the produce quota. */
function padded(values: string[]): string[] {
  return values.map((value) => value.padEnd(2000, '.'))
}

function assertHas(text: string, values: string[]): void {
  for (const value of values) assert(text.includes(value), `Succeeded without ${value}`)
}

/** A reader that stops at the end. It runs during the disturbance, and when the records exist. */
function bounded(read: (scene: Scene, id: string) => Promise<string>): (scene: Scene) => Round {
  return (scene) => async (values) => {
    const id = `${scene.name}-${scene.cleanUps.length}`
    const first = await read(scene, `${id}-first`)
    if (values.every((value) => first.includes(value))) return
    await scene.inputWritten
    assertHas(await read(scene, id), values)
  }
}

function follower(line: string): (scene: Scene) => Round {
  return (scene) => {
    const { printed, ended } = scene.launch(line.replaceAll('TOPIC', scene.input))
    return (values) => scene.sees(values, () => printed.out, ended)
  }
}

function report(line: string, expected: RegExp): Cell {
  return (scene) => async () =>
    assert.match(await scene.run(line.replaceAll('TOPIC', scene.input)), expected)
}

function writer(line: string): Cell {
  return (scene, output) => {
    const { type, ended } = scene.launch(`${line} ${output}`)
    return async (values) => {
      // Enough for a sticky producer to use both partitions.
      type([...(scene.name === 'quota' ? [] : ['.'.repeat(20_000)]), ...padded(values)])
      await scene.sees(values, () => scene.read(output), ended)
    }
  }
}

function textUnder(scene: Scene, path: string): string {
  if (scene.fs.stat(path)!.kind === 'file') return `${readFile(scene.fs, path)}`
  return scene.fs
    .readdir(path)
    .map((name) => textUnder(scene, `${path}/${name}`))
    .join()
}

function clientOptionsOf({ cluster: { clock, network, port } }: Scene) {
  return { clock, network, bootstrap: [{ host: '127.0.0.1', port }] }
}

function startMirror(scene: Scene, more: string) {
  const small = '-s offsets.topic.num.partitions=1 -s log.index.size.max.bytes=4096'
  const words = `--from ${scene.server} -t ${scene.input} --no-console ${small} ${more}`.split(' ')
  const network = scene.local
  return scene.launch((context) => {
    const { fs, clock, random } = context
    return mirror(context, words, (watch) => ({
      network,
      startBroker: (options) => startBrokerOn({ fs, clock, random, network }, options, watch),
    }))
  })
}

function sessionOf(scene: Scene): ClusterSession {
  const session: ClusterSession = new ClusterSession({
    ...clientOptionsOf(scene),
    random: seededRandom(1),
    fs: scene.fs,
    startSearch: async function* (job) {
      yield* runSearch(await session.client(), job, new Schemas(undefined))
    },
    registry: undefined,
    version: 'test',
    consoleCommand: '',
    firstRecord: '',
    isReadOnly: false,
    dataDirectories: [],
  })
  scene.cleanUps.push(() => session.close())
  return session
}

function consoleCell(call: (session: ClusterSession, topic: string) => Promise<unknown>): Cell {
  return (scene) => {
    const session = sessionOf(scene)
    return bounded(async () => JSON.stringify(await call(session, scene.input)))(scene)
  }
}

async function rest(
  { local: network, cluster: { clock } }: Scene,
  port: number,
  target: string,
  given?: object,
) {
  const type = target.startsWith('/subjects') ? 'json' : 'vnd.kafka.binary.v2+json'
  const { status, body } = await callRest(
    { network, clock },
    {
      to: { host: 'localhost', port },
      method: given ? 'POST' : 'GET',
      target,
      body: JSON.stringify(given),
      headers: { 'content-type': `application/${type}` },
      timeoutMs: 150_000,
    },
  )
  assert(status < 300, body)
  return body
}

async function startProxy(scene: Scene, port: number) {
  const { clock, ...kafka } = clientOptionsOf(scene)
  const proxy = new RestProxy({
    clock,
    log,
    random: seededRandom(port),
    instanceTimeoutMs: 300_000,
  })
  const guard = {
    identify: () => ({ name: '', key: '', access: () => ({ kafka, registry: undefined }) }),
  }
  const address = { host: 'localhost', port }
  const opened = await openProxyPort({ network: scene.local, clock, log, address, guard })
  opened.serve((request) => proxy.serve(request, 'http'))
  scene.cleanUps.push(() => Promise.all([opened.close(), proxy.close()]))
  return (target: string, body?: object) => rest(scene, port, target, body)
}

/** The bridge keeps running if it lacks a permission, so `running` also rejects if it logs that. */
async function bridge(scene: Scene, port: number, route: string) {
  const broker = await FakeMqttBroker.start(scene.cluster.clock, scene.local, port)
  const running = new Promise((_, failed) => {
    const started = startBridge({
      ...clientOptionsOf(scene),
      routes: [parseAnyRoute(route, '--route')],
      deadLetterTopic: `${scene.name}-dead`,
      log: (...line) => {
        if (/AUTHORIZATION/.test(JSON.stringify(line))) failed(JSON.stringify(line))
      },
      mqtt: {
        network: scene.local,
        clientId: `${scene.name}-${port}`,
        address: { host: 'localhost', port },
      },
      failed,
    })
    scene.cleanUps.push(() => started.stop())
  })
  return { broker, running }
}
