// Configures, formats and starts one Apache Kafka node. The caller chooses its directory and
// removes it afterwards (see apache.ts and test/e2e/real-clients/directories).
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { archiveOptions, classPath, type ApacheVersion } from './libs.ts'
import { startProgram, type Program } from '../../support/program.ts'

const run = promisify(execFile)

/** The settings of a node that are the same whether Samsa or Apache Kafka runs on its directory. */
export interface NodePlace {
  readonly dataDir: string
  readonly port: number
  readonly controllerPort: number
  /** Uses a dynamic quorum (kraft.version 1) instead of static voters. */
  readonly standalone?: boolean
  /** Settings that override the server.properties of a minimal combined node. */
  readonly config?: Readonly<Record<string, string>>
}

export interface ApacheNode {
  readonly version: ApacheVersion
  /** The directory for the node's logging configuration and log file. */
  readonly home: string
  /** The path of its server.properties. */
  readonly properties: string
  readonly heapMegabytes?: number
  /** Loggers to set to INFO. All others log at WARN. */
  readonly info?: readonly string[]
  /** Additional JVM options. */
  readonly jvm?: readonly string[]
}

/** Runs the equivalent of `kafka-storage.sh format`, which takes about one second. */
export async function formatStorage(
  node: ApacheNode,
  clusterId: string,
  options: readonly string[] = [],
): Promise<void> {
  const format = ['format', '-t', clusterId, '-c', node.properties, ...options]
  // On failure, the error includes the tool's output.
  await run('java', [...javaOf(node), 'kafka.tools.StorageTool', ...format], { timeout: 120_000 })
}

/** Runs the equivalent of `kafka-server-start.sh` and waits until the node is ready. */
export async function startServer(node: ApacheNode): Promise<Program> {
  const program = startProgram('java', [...javaOf(node), 'kafka.Kafka', node.properties], {
    logFile: path.join(node.home, 'server.log'),
    cwd: node.home,
  })
  // This takes four seconds on an idle machine.
  await program.ready(/Kafka Server started/, 180_000)
  return program
}

export function serverProperties(place: NodePlace): string {
  const { port, controllerPort } = place
  const controller = `127.0.0.1:${controllerPort}`
  const properties: Record<string, string> = {
    'process.roles': 'broker,controller',
    'node.id': '1',
    ...(place.standalone === true
      ? { 'controller.quorum.bootstrap.servers': controller }
      : { 'controller.quorum.voters': `1@${controller}` }),
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://${controller}`,
    'advertised.listeners': `PLAINTEXT://127.0.0.1:${port}`,
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    'inter.broker.listener.name': 'PLAINTEXT',
    'log.dirs': place.dataDir,
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
    'group.initial.rebalance.delay.ms': '0',
    ...place.config,
  }
  const lines = Object.entries(properties).map(([key, value]) => `${key}=${value}`)
  return `${lines.join('\n')}\n`
}

/**
 * Returns the class path and the JVM options for a fast start: the class archive, and only the C1
 * compiler, which also leaves more CPU for the code under test.
 */
export function jvmOptions(version: ApacheVersion, heapMegabytes: number): string[] {
  return [
    '-cp',
    classPath(version),
    `-Xmx${heapMegabytes}m`,
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    '-Xshare:auto',
    '-Djava.awt.headless=true',
    ...archiveOptions(version),
  ]
}

/**
 * Writes configurations for log4j 1 and 2, and returns the JVM options that select them. Warnings
 * and the "started" line go to standard error.
 */
export function loggingOptions(home: string, info: readonly string[] = []): string[] {
  const log4j2 = path.join(home, 'log4j2.properties')
  const log4j = path.join(home, 'log4j.properties')
  const loggers = ['kafka.server.KafkaRaftServer', ...info]
  writeFileSync(
    log4j2,
    [
      'appender.out.type=Console',
      'appender.out.name=out',
      'appender.out.target=SYSTEM_ERR',
      'appender.out.layout.type=PatternLayout',
      'appender.out.layout.pattern=[%d] %p %m (%c)%n',
      'rootLogger.level=WARN',
      'rootLogger.appenderRef.out.ref=out',
      ...loggers.flatMap((name, i) => [`logger.l${i}.name=${name}`, `logger.l${i}.level=INFO`]),
      '',
    ].join('\n'),
  )
  writeFileSync(
    log4j,
    [
      'log4j.rootLogger=WARN, out',
      ...loggers.map((name) => `log4j.logger.${name}=INFO`),
      'log4j.appender.out=org.apache.log4j.ConsoleAppender',
      'log4j.appender.out.target=System.err',
      'log4j.appender.out.layout=org.apache.log4j.PatternLayout',
      'log4j.appender.out.layout.ConversionPattern=[%d] %p %m (%c)%n',
      '',
    ].join('\n'),
  )
  return [`-Dlog4j2.configurationFile=${log4j2}`, `-Dlog4j.configuration=file:${log4j}`]
}

function javaOf(node: ApacheNode): string[] {
  const { version, home, heapMegabytes = 512, info = [], jvm = [] } = node
  return [...jvmOptions(version, heapMegabytes), ...jvm, ...loggingOptions(home, info)]
}
