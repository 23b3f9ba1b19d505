// Formats, starts and stops a one-node Apache Kafka (combined broker and controller, with a static
// quorum by default) in a temporary directory on free loopback ports. Also runs Apache Kafka's
// command line tools.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { type Endpoint, RESTART_GRACE_MS, type RestartableCluster } from './cluster.ts'
import { requireTool, TOOLS_VERSION, type ApacheVersion } from './libs.ts'
import { formatStorage, jvmOptions, loggingOptions } from './node.ts'
import { serverProperties, startServer } from './node.ts'
import { stablePort } from '../../support/port.ts'
import { programOutput } from '../../support/program.ts'

export interface ApacheOptions {
  readonly version?: ApacheVersion
  /** The `--release-version` for formatting, such as "3.9" (default: that of `version`). */
  readonly releaseVersion?: string
  /** Settings that override the server.properties of a minimal combined node. */
  readonly config?: Readonly<Record<string, string>>
  readonly clusterId?: string
  readonly heapMegabytes?: number
  /** Uses a dynamic quorum (kraft.version 1) instead of static voters. */
  readonly standalone?: boolean
  /** Default: a free port. */
  readonly controllerPort?: number
  /** More options for the JVM. */
  readonly jvm?: readonly string[]
}

/** Formats and starts a broker, and waits until it is ready. This takes about 4 s. */
export async function startApache(options: ApacheOptions = {}): Promise<RestartableCluster> {
  requireTool('java', ['-version'])
  const version = options.version ?? KAFKA_VERSION
  const home = mkdtempSync(path.join(tmpdir(), `apache-${version}-`))
  const dataDir = path.join(home, 'logs')
  mkdirSync(dataDir)
  const port = await stablePort()
  const properties = path.join(home, 'server.properties')
  const { standalone = false, controllerPort = await stablePort(), config = {} } = options
  writeFileSync(properties, serverProperties({ dataDir, port, controllerPort, standalone, config }))
  const clusterId = options.clusterId ?? 'b3JhY2xlLW9mLXNhbXNhMQ'
  const heapMegabytes = options.heapMegabytes ?? 512
  const node = { version, home, properties, heapMegabytes, jvm: options.jvm ?? [] }
  const { releaseVersion } = options
  const level = releaseVersion === undefined ? [] : ['--release-version', releaseVersion]
  await formatStorage(node, clusterId, [...level, ...(standalone ? ['--standalone'] : [])])
  let program = await startServer(node)
  return {
    name: `apache ${version}`,
    bootstrap: { host: '127.0.0.1', port },
    clusterId,
    get pid() {
      return program.pid
    },
    dataDir,
    logFile: program.logFile,
    async stop({ keep = false, graceMs } = {}) {
      await program.stop(graceMs)
      if (!keep) rmSync(home, { recursive: true, force: true })
    },
    kill: () => program.kill(),
    async restart(whileStopped) {
      await program.stop(RESTART_GRACE_MS)
      await whileStopped?.()
      program = await startServer(node)
    },
  }
}

export interface ToolOptions {
  readonly version?: ApacheVersion
  readonly input?: string
  readonly timeoutMs?: number
}

/**
 * Runs one of Apache Kafka's tools by class name and resolves with its output. Rejects if the exit
 * code is not 0. Example: `tool('org.apache.kafka.tools.TopicCommand', ['--list',
 * '--bootstrap-server', ...])`
 */
export async function tool(
  className: string,
  args: readonly string[],
  options: ToolOptions = {},
): Promise<string> {
  requireTool('java', ['-version'])
  const home = mkdtempSync(path.join(tmpdir(), 'apache-tool-'))
  try {
    const java = jvmOptions(options.version ?? TOOLS_VERSION, 256)
    return await programOutput('java', [...java, ...loggingOptions(home), className, ...args], {
      ...(options.input === undefined ? {} : { input: options.input }),
      ...(options.timeoutMs === undefined ? {} : { timeoutMs: options.timeoutMs }),
    })
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}

export function hostPort({ host, port }: Endpoint): string {
  return `${host}:${port}`
}
