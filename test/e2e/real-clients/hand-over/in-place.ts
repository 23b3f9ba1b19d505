// Tests hand-overs in which every node keeps its data directory and address: a round trip, a mixed
// cluster of Samsa and Apache Kafka, and failures during the hand-over.
import path from 'node:path'
import { freePorts } from '../../../support/port.ts'
import { Disk } from '../full-disk.ts'
import type { Trial } from '../trial.ts'
import { sleep } from '../../../support/until.ts'
import { Clients, judgeReplicas } from './clients.ts'
import { Scene, type SceneOptions, SPAN, succeeded } from './scene.ts'

const NODES = [1, 2, 3]
/** Time for every client to recover from the last change. */
const SETTLE_MS = 10_000

export async function thereAndBack(trial: Trial, options: SceneOptions): Promise<void> {
  const scene = new Scene(trial, options)
  const launcher = await scene.start()
  const clients = await Clients.start(trial, scene)
  await scene.run('hand-over', '--to', scene.kafka)
  trial.equal('the launcher ends alone', await launcher.ended, 0)
  await scene.expectPrograms('Apache Kafka runs all nodes', ['apache', 'apache', 'apache'])
  await scene.expectRules(await scene.brokers())
  await sleep(SETTLE_MS)
  await clients.mark('to Apache Kafka')
  for (const id of NODES) {
    await scene.run('restart', `${id}`)
    await scene.whole()
  }
  await sleep(SETTLE_MS)
  await clients.mark("restarts of Apache Kafka's nodes")
  const back = scene.begin(['hand-over', '--back', '--no-console'])
  await back.says('All nodes are running and in sync')
  await scene.expectPrograms('Samsa runs all nodes again', ['samsa', 'samsa', 'samsa'])
  await scene.expectRules(await scene.brokers())
  await sleep(SETTLE_MS)
  await clients.mark('back to Samsa')
  await end(trial, scene, clients)
}

async function end(trial: Trial, scene: Scene, clients: Clients): Promise<void> {
  await clients.finish(await scene.brokers())
  await scene.whole()
  await scene.run('stop')
  judgeReplicas(
    trial,
    NODES.map((id) => path.join(scene.directory, `node${id}`)),
  )
}

/**
 * Kills nodes in a mixed cluster, first with two Apache Kafka voters and one Samsa voter, then the
 * other way round. `--minutes` sets the total duration.
 */
export async function together(trial: Trial): Promise<void> {
  const scene = new Scene(trial)
  await scene.start()
  const clients = await Clients.start(trial, scene)
  const halfMs = Number(trial.settings.get('minutes') ?? 10) * 30_000
  const killed: string[] = []
  const killInTurn = async (): Promise<void> => {
    // Run complete rounds, so that every node is killed equally often.
    for (const until = performance.now() + halfMs; performance.now() < until;) {
      for (const { id, program } of (await scene.status()).nodes) {
        const isActive = (await scene.whole()) === id
        killed.push(`${program}${isActive ? ', the active controller' : ''}`)
        await scene.run('kill', `${id}`)
        await sleep(SETTLE_MS)
        await scene.run('restart', `${id}`)
      }
    }
    await scene.whole()
  }
  await scene.run('hand-over', '--to', scene.kafka, '2', '3')
  await scene.expectPrograms('status knows who runs a node', ['samsa', 'apache', 'apache'])
  await killInTurn()
  await scene.run('hand-over', '--back', '2')
  await killInTurn()
  await scene.expectPrograms('each node came back with its program', ['samsa', 'samsa', 'apache'])
  const counts = [...new Set(killed)].map(
    (who) => `${who}: ${killed.filter((each) => each === who).length}`,
  )
  trial.figure('kills', counts.join('; '))
  await clients.mark('while nodes were killed')
  await end(trial, scene, clients)
}

export async function mishaps(trial: Trial): Promise<void> {
  const scene = new Scene(trial)
  const launcher = await scene.start()
  const clients = await Clients.start(trial, scene)
  const to = ['hand-over', '--to', scene.kafka]
  const fails = async (what: string, variables: NodeJS.ProcessEnv, sentence: RegExp) => {
    const command = scene.begin(to, variables)
    trial.expect(
      what,
      (await command.ended) === 1 && sentence.test(command.printed()),
      command.printed(),
    )
    await scene.expectPrograms('and Samsa runs all nodes', ['samsa', 'samsa', 'samsa'])
  }
  await fails('without Java the command says so', { JAVA_HOME: scene.home }, /requires Java 17/)
  // The preflight checks do not pass KAFKA_OPTS to Java, so only the node's start fails.
  const agent = { KAFKA_OPTS: '-javaagent:no-such.jar' }
  await fails(
    'a node that does not start is put back',
    agent,
    /It is running with Samsa again\.\nNot moved yet/,
  )

  const first = scene.begin(to)
  await first.says('(1 of 3)')
  const moving = Number(/Moving node (\d) to/.exec(first.printed())![1])
  const other = (moving % 3) + 1
  await launcher.says(`Node ${moving} is now running on`)
  first.signal('SIGSTOP')
  await scene.run('kill', `${other}`)
  first.signal('SIGCONT')
  await first.says(`node ${other} is not running. `)
  trial.expect(
    'the command waits for a killed node, and says so',
    !first.printed().includes('(3 of 3)'),
  )
  await scene.run('restart', `${other}`)
  await first.says('(2 of 3)')
  await sleep(SETTLE_MS / 2)
  launcher.signal('SIGKILL')
  const isTold = (await first.ended) === 1 && first.printed().includes('To resume, run:')
  trial.expect('the launcher is killed: the command says where it stands', isTold, first.printed())
  const kept = (await scene.status()).nodes.find(({ id }) => id === moving)!.pid
  await sleep(SETTLE_MS / 2)
  await scene.run(...to, '--no-console')
  await scene.expectPrograms('the same command goes on', ['apache', 'apache', 'apache'])
  const now = (await scene.status()).nodes.find(({ id }) => id === moving)!.pid
  trial.expect('with the Apache Kafka that ran already', kept !== null && now === kept, [kept, now])
  await end(trial, scene, clients)
}

/** Hands over the data directory of a single `samsa start` broker, on a disk that starts full. */
export async function aloneOnFullDisk(trial: Trial): Promise<void> {
  const disk = await Disk.mount(trial, 128)
  const directory = path.join(disk.directory, 'data')
  const scene = new Scene(trial, { place: { directory, enter: disk.enter } })
  const port = `${await freePorts(SPAN + 1)}`
  const at = ['--bootstrap-server', `localhost:${port}`]
  const broker = scene.samsa(['start', '--data-dir', directory, '--port', port, '--no-console'])
  await broker.says('is ready')
  const kcat = (words: string) =>
    succeeded(scene.program(['sh', '-c', `${words} -b localhost:${port} -m 60 -t notes`]))
  await kcat('seq 3 | kcat -P')
  const to = ['hand-over', '--to', scene.kafka, '--port', port, '--no-console']
  const rejects = async (what: string, sentence: string): Promise<void> => {
    const command = scene.begin(to)
    trial.expect(
      what,
      (await command.ended) === 1 && command.printed().includes(sentence),
      command.printed(),
    )
  }
  disk.fill()
  await rejects('a full disk stands in the way', 'Apache Kafka exits when its disk is full')
  disk.free()
  await rejects('a broker in another terminal is to be stopped there', 'Stop the broker')
  broker.signal('SIGINT')
  await broker.ended
  await scene.run(...to)
  await scene.expectPrograms('Apache Kafka continues the directory', ['apache'])
  await kcat('seq 4 6 | kcat -P')
  const back = scene.begin(['hand-over', '--back', '--no-console'])
  await back.says('All nodes are running and in sync')
  const read = await succeeded(scene.samsa(['consume', 'notes', '--from-beginning', ...at]))
  trial.equal('Samsa has the records of both', read, '1\n2\n3\n4\n5\n6\n')
  back.signal('SIGINT')
  trial.equal('Ctrl-C stops it', await back.ended, 0)
}
