// An unpacked Apache Kafka and the Java that runs it: whether they are there and fit, what they say
// to a node's settings, and the script that starts a node with them. The script calls Java itself,
// with the variables that Apache Kafka's own scripts obey, so that its output has a known place.
import path from 'node:path'
import type { FileSystem } from '../../../../storage/fs/fs.ts'
import { join } from '../../../../storage/fs/path.ts'
import { replaceFile } from '../../../../storage/fs/whole-file.ts'
import type { Environment } from '../../../config/environment.ts'
import { usageFailure } from '../../../config/start-failure.ts'
import { shellWord } from '../../shared/hints.ts'
import { javaReason } from '../apache-process.ts'
import { type ApacheKafka, apacheScript, apacheSettingsFile } from '../plan.ts'
import { allowedUrls, type ApacheSettings, settingsText } from './apache-settings.ts'
import { type Finding, listed, note, obstacle } from './findings.ts'

/** What the checks need of the machine. */
export interface Tools {
  /** Runs a program to its end. `input` becomes a private file, whose name is the last word.
   * undefined where there is no such program. */
  run(words: readonly string[], input?: string): Promise<Ran | undefined>
  freeMemory(): number
}

export interface Ran {
  readonly isOk: boolean
  /** Both of its outputs. */
  readonly printed: string
}

/** With the Java that starts it. */
export interface Installation extends ApacheKafka {
  readonly java: string
  readonly options: readonly string[]
}

const OLDEST_MAJOR = 4
const OLDEST_JAVA = 17
/** As kafka-server-start.sh has it. */
const DEFAULT_HEAP = '-Xmx1G'

/** Throws StartFailure where `folder` is no Apache Kafka that can take nodes. */
export function installationIn(
  fs: FileSystem,
  folder: string,
  variables: Environment,
): Installation {
  const libs = join(folder, 'libs')
  const jars =
    fs.stat(folder)?.kind === 'directory' && fs.stat(libs)?.kind === 'directory'
      ? fs.readdir(libs)
      : []
  const [release] = jars.flatMap(
    (name) => /^kafka_[\d.]+-(\d+\.\d+\.\d+)\.jar$/.exec(name)?.[1] ?? [],
  )
  if (release === undefined) {
    throw usageFailure(
      `--to is '${folder}', which has no libs/kafka_*.jar: allowed is the folder of an unpacked ` +
        'Apache Kafka, such as kafka_2.13-4.4.0.',
    )
  }
  if (Number.parseInt(release) < OLDEST_MAJOR) {
    throw usageFailure(
      `${folder} is Apache Kafka ${release}: a hand-over needs ${OLDEST_MAJOR}.0 or later.`,
    )
  }
  const { JAVA_HOME, KAFKA_HEAP_OPTS, KAFKA_JVM_PERFORMANCE_OPTS, KAFKA_OPTS } = variables
  const options = [KAFKA_HEAP_OPTS || DEFAULT_HEAP, KAFKA_JVM_PERFORMANCE_OPTS, KAFKA_OPTS]
  return {
    folder: path.resolve(folder),
    release,
    java: JAVA_HOME ? path.resolve(JAVA_HOME, 'bin', 'java') : javaOnPath(fs, variables),
    options: options.join(' ').split(/\s+/).filter(Boolean),
  }
}

/** By its whole path: the launcher may have another PATH. */
function javaOnPath(fs: FileSystem, { PATH = '' }: Environment): string {
  const candidates = PATH.split(path.delimiter).map((folder) => path.resolve(folder, 'java'))
  const isFile = (file: string): boolean => {
    try {
      return fs.stat(file)?.kind === 'file'
    } catch {
      // A shell passes over folders that it may not read, too.
      return false
    }
  }
  return candidates.find(isFile) ?? 'java'
}

export function heapBytes({ options }: Installation): number {
  const option = options.findLast((each) => each.startsWith('-Xmx')) ?? DEFAULT_HEAP
  const [, digits = '1', unit = 'g'] = /^-Xmx(\d+)([kmg]?)$/i.exec(option) ?? []
  return Number(digits) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase())
}

export async function javaFindings(
  tools: Tools,
  { java, release }: Installation,
): Promise<Finding[]> {
  const needed = `Apache Kafka ${release} needs Java ${OLDEST_JAVA} or later`
  const advice = 'install it, or name one with JAVA_HOME.'
  const ran = await tools.run([java, '-version'])
  const major = /version "(?:1\.)?(\d+)/.exec(ran?.printed ?? '')?.[1]
  if (major === undefined) {
    const found = java === 'java' ? 'there is none on the PATH' : `${java} does not run`
    return [obstacle(`${needed}, and ${found}: ${advice}`)]
  }
  return Number(major) < OLDEST_JAVA
    ? [obstacle(`${needed}, and ${java} is ${major}: ${advice}`)]
    : []
}

/** Apache Kafka's own judgement: `kafka-storage.sh info` reads the settings as a start does. */
export async function settingsFindings(
  tools: Tools,
  apache: Installation,
  settings: ApacheSettings,
): Promise<Finding[]> {
  const words = [...toolWords(apache), 'kafka.tools.StorageTool', 'info', '--config']
  const ran = await tools.run(words, settingsText(settings, 'To be checked.'))
  // What it finds in the directories does not count: they may not have their place yet.
  if (ran?.isOk === true || /^Found /m.test(ran?.printed ?? '')) return []
  const reason = javaReason(ran?.printed ?? '') ?? 'it does not say why'
  return [obstacle(`Apache Kafka ${apache.release} would not start: ${reason}.`)]
}

/** `names` are keys that Samsa knows. An older release passes over those of a later one. */
export async function unknownKeyFindings(
  tools: Tools,
  apache: Installation,
  names: readonly string[],
): Promise<Finding[]> {
  if (names.length === 0) return []
  // It prints the documentation of its keys.
  const ran = await tools.run([...toolWords(apache), 'kafka.server.KafkaConfig'])
  if (ran?.isOk !== true) return []
  const unknown = names.filter((name) => !ran.printed.includes(`"brokerconfigs_${name}"`))
  if (unknown.length === 0) return []
  return [note(`Apache Kafka ${apache.release} does not know ${listed(unknown)}.`)]
}

/** Without KAFKA_OPTS' agents and ports, which a node that runs may have taken. */
function toolWords({ java, folder, options }: Installation): string[] {
  const ofJvm = options.filter((option) => option.startsWith('-X'))
  return [java, ...ofJvm, '-cp', path.join(folder, 'libs', '*')]
}

const LOGGING_FILE = 'apache-log4j2.properties'

/** Warnings, and the line for which the launcher waits. */
const LOGGING = `# What Apache Kafka writes to the logs of its nodes.
appender.out.type=Console
appender.out.name=out
appender.out.layout.type=PatternLayout
appender.out.layout.pattern=[%d] %p %m (%c)%n
rootLogger.level=WARN
rootLogger.appenderRef.out.ref=out
logger.started.name=kafka.server.KafkaRaftServer
logger.started.level=INFO
`

/** Everything that Apache Kafka needs to continue that node. */
export function writeApacheFiles(
  { fs, directory }: { readonly fs: FileSystem; readonly directory: string },
  id: number,
  { java, options, folder, release }: Installation,
  settings: ApacheSettings,
): void {
  const logging = path.resolve(directory, LOGGING_FILE)
  if (fs.stat(logging) === undefined) replaceFile(fs, join(directory, LOGGING_FILE), LOGGING)
  const heading = `Node ${id}, for Apache Kafka. Samsa does not change it while Apache Kafka has the node.`
  replaceFile(fs, apacheSettingsFile(directory, id), settingsText(settings, heading))
  const { jaasFile } = settings
  const lines = [
    [
      java,
      ...allowedUrls(settings),
      ...options,
      '-XX:+ExitOnOutOfMemoryError',
      '-Djava.awt.headless=true',
    ],
    jaasFile === undefined ? [] : [`-Djava.security.auth.login.config=${jaasFile}`],
    [`-Dlog4j2.configurationFile=${logging}`],
    ['-cp', path.join(folder, 'libs', '*')],
    ['kafka.Kafka', path.resolve(apacheSettingsFile(directory, id))],
  ].flatMap((words) => (words.length === 0 ? [] : words.map(shellWord).join(' ')))
  const script =
    `#!/bin/sh\n# Starts node ${id} with Apache Kafka ${release}. Its bin/kafka-server-start.sh takes the ` +
    `same settings.\nexec ${lines.join(' \\\n  ')}\n`
  replaceFile(fs, apacheScript(directory, id), script)
}
