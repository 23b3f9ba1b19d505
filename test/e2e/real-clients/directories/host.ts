// Formats a data directory and runs Samsa or Apache Kafka on it. Both use the same
// server.properties, so only the broker implementation changes.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Endpoint } from '../../apache-kafka/cluster.ts'
import type { ApacheVersion } from '../../apache-kafka/libs.ts'
import { formatStorage, serverProperties, startServer } from '../../apache-kafka/node.ts'
import { stablePort } from '../../../support/port.ts'
import { logTail, startProgram, type Program } from '../../../support/program.ts'
import type { Trial } from '../trial.ts'

export type BrokerName = 'samsa' | ApacheVersion
export type Ending = 'stop' | 'kill'

export interface Place {
  readonly home: string
  readonly dataDir: string
  /** The path of server.properties. */
  readonly properties: string
  readonly standalone: boolean
  /** The `--release-version` value that selects the feature levels at format time. */
  readonly release: string
  readonly endpoint: Endpoint
  readonly controller: Endpoint
}

export interface Running {
  readonly name: BrokerName
  readonly endpoint: Endpoint
  readonly log: () => string
  end(how: Ending): Promise<void>
}

const CLUSTER_ID = 'ZGlyZWN0b3JpZXMtbW92ZQ'
/** The Apache Kafka loggers that report log recovery. */
const RECOVERY_LOGGERS = ['kafka.log', 'org.apache.kafka.storage.internals.log']

export async function newPlace(
  trial: Trial,
  options: Partial<Pick<Place, 'standalone' | 'release'>> & {
    config?: Readonly<Record<string, string>>
    port?: number
    controllerPort?: number
  } = {},
): Promise<Place> {
  const home = trial.directory()
  const dataDir = path.join(home, 'data')
  const properties = path.join(home, 'server.properties')
  const port = options.port ?? (await stablePort())
  // Every broker under test supports the feature levels of 3.9.
  const { standalone = false, release = '3.9', config = {} } = options
  const controllerPort = options.controllerPort ?? (await stablePort())
  const text = serverProperties({ dataDir, port, controllerPort, standalone, config })
  writeFileSync(properties, text)
  const host = '127.0.0.1'
  return {
    home,
    dataDir,
    properties,
    standalone,
    release,
    endpoint: { host, port },
    controller: { host, port: controllerPort },
  }
}

/** Formats the data directory with the `storage format` command of Samsa or Apache Kafka. */
export async function format(
  place: Place,
  by: BrokerName,
  more: readonly string[] = place.standalone ? ['--standalone'] : [],
): Promise<void> {
  const options = ['--release-version', place.release, ...more]
  if (by !== 'samsa') {
    mkdirSync(place.dataDir, { recursive: true })
    await formatStorage({ version: by, ...place }, CLUSTER_ID, options)
    return
  }
  const args = ['storage', 'format', '-t', CLUSTER_ID, '-c', place.properties, ...options]
  const program = samsa(place, args)
  const code = await program.ended
  if (code !== 0) throw new Error(`samsa ${args.join(' ')}: ${logTail(program.logFile)}`)
}

/** Starts a broker, and resolves when it is ready to serve requests. */
export async function start(trial: Trial, place: Place, name: BrokerName): Promise<Running> {
  const home = path.join(place.home, `${readdirSync(place.home).length}-${name}`)
  mkdirSync(home)
  const program =
    name === 'samsa'
      ? await startSamsa({ ...place, home })
      : await startServer({ version: name, ...place, home, info: RECOVERY_LOGGERS })
  trial.after(() => program.kill())
  return {
    name,
    endpoint: place.endpoint,
    log: () => readFileSync(program.logFile, 'latin1'),
    async end(how) {
      if (how === 'kill') await program.kill()
      else if ((await program.stop(20_000)) !== (name === 'samsa' ? 0 : 143)) {
        throw new Error(`${name} did not stop cleanly:\n${readFileSync(program.logFile, 'latin1')}`)
      }
    },
  }
}

async function startSamsa(place: Place): Promise<Program> {
  const settings = ['samsa.profile=kafka', `samsa.release.version=${place.release}`]
  const set = settings.flatMap((setting) => ['--set', setting])
  const program = samsa(place, ['start', place.properties, ...set])
  await program.ready(/\[KafkaServer id=\d+\] started/, 120_000)
  return program
}

/** Starts this checkout's bin/samsa with `args`, logging to a new file in `place.home`. */
export function samsa(place: Pick<Place, 'home'>, args: readonly string[]): Program {
  const logFile = path.join(place.home, `samsa-${readdirSync(place.home).length}.log`)
  return startProgram(process.execPath, ['bin/samsa', ...args], { logFile })
}
