// Runs the WordCountDemo example of Kafka Streams as a process.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { hostPort } from '../../../apache-kafka/apache.ts'
import type { Endpoint } from '../../../apache-kafka/cluster.ts'
import { startProgram, type Program } from '../../../apache-kafka/program.ts'
import { mavenLibs } from '../../maven.ts'
import { JVM } from '../../toolbox.ts'

export const WORD_COUNT_POM = 'test/e2e/real-clients/matrix/applications/word-count/pom.xml'
const DEMO = 'org.apache.kafka.streams.examples.wordcount.WordCountDemo'
/** The demo's topic names are hard-coded. */
export const INPUT = 'streams-plaintext-input'
export const OUTPUT = 'streams-wordcount-output'

export function wordCountLibs(): string {
  return mavenLibs('matrix-word-count', WORD_COUNT_POM)
}

/**
 * Shortens the session timeout. A Streams application does not leave its group when it stops, so
 * the next instance waits until the previous session has expired. With the streams protocol, the
 * broker sets this timeout.
 */
const CLASSIC_TIMES = ['session.timeout.ms=6000', 'heartbeat.interval.ms=500']

/** Selects the streams group protocol (KIP-1071) instead of the classic protocol. */
export const STREAMS_PROTOCOL = 'group.protocol=streams'

/** Starts the demo with its state in `scratch`/state. `more` adds lines to its properties file. */
export function startWordCount(
  at: Endpoint,
  scratch: string,
  more: readonly string[] = [],
): Program {
  const properties = path.join(scratch, 'streams.properties')
  const lines = [
    `bootstrap.servers=${hostPort(at)}`,
    `state.dir=${path.join(scratch, 'state')}`,
    ...(more.includes(STREAMS_PROTOCOL) ? [] : CLASSIC_TIMES),
    ...more,
  ]
  writeFileSync(properties, `${lines.join('\n')}\n`)
  const log = '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'
  const args = [...JVM, log, '-cp', path.join(wordCountLibs(), '*'), DEMO, properties]
  return startProgram('java', args, { logFile: path.join(scratch, 'demo.log') })
}
