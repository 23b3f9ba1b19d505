// Runs one of Apache Kafka's tools or its script in bin/, and captures the output and exit code.
import path from 'node:path'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { Subprocess } from '../../support/subprocess.ts'
import { apacheLibs, archiveOptions, classPath, TOOLS_VERSION } from '../apache-kafka/libs.ts'
import { Toolbox } from '../real-clients/toolbox.ts'
import { CLASSES, type Tool } from './classes.ts'
import type { Side } from './sides.ts'

export interface Printed {
  readonly code: number | null
  readonly out: string
  readonly error: string
}

/** The output of these tools depends on their jars, so they run with the newest release's jars. */
const NEWEST: readonly Tool[] = ['kafka-features', 'kafka-storage']

/** Java otherwise warns about the native code and sun.misc.Unsafe in the compression libraries. */
const NO_JVM_WARNINGS = [
  '--enable-native-access=ALL-UNNAMED',
  '--sun-misc-unsafe-memory-access=allow',
]

/** Runs a side's tool in a new process. `logLevel` applies only to Apache Kafka's tools. */
export function runTool(
  side: Side,
  tool: Tool,
  words: readonly string[],
  { input = '', logLevel = 'OFF' } = {},
): Promise<Printed> {
  if (side === 'Samsa') return printedBy([path.join('bin', `${tool}.sh`), ...words], input)
  const java = ['java', '-XX:TieredStopAtLevel=1', ...NO_JVM_WARNINGS, `-Dlog4j2.level=${logLevel}`]
  return printedBy([...java, ...classOptions(tool), CLASSES[tool], ...words], input)
}

function classOptions(tool: Tool): string[] {
  if (!NEWEST.includes(tool)) {
    return [...archiveOptions(TOOLS_VERSION), '-cp', classPath(TOOLS_VERSION)]
  }
  const older = ['tools', 'clients'].map((name) => `kafka-${name}-${TOOLS_VERSION}.jar`)
  const jars = older.map((name) => path.join(apacheLibs(TOOLS_VERSION), name))
  return ['-cp', [classPath(KAFKA_VERSION), ...jars].join(path.delimiter)]
}

let jvm: Toolbox | undefined
let stopJvm: (() => unknown) | undefined
process.on('exit', () => void stopJvm?.())

/** Runs one of Apache Kafka's tools in a JVM that is reused, which saves its startup time. */
export async function runInSharedJvm(tool: Tool, words: string[], input = ''): Promise<Printed> {
  jvm ??= new Toolbox({ after: (stop) => void (stopJvm = stop) }, apacheLibs(TOOLS_VERSION))
  try {
    const { code, out, err } = await jvm.run(CLASSES[tool], words, input)
    return { code, out, error: err }
  } catch (error) {
    // On a usage error, argparse4j exits the JVM.
    const code = await jvm.exitCode()
    if (code === null) throw error
    jvm = undefined
    return { code, out: '', error: '' }
  }
}

export async function printedBy(words: readonly string[], input = ''): Promise<Printed> {
  const [command, ...rest] = words
  let out = ''
  let error = ''
  const child = new Subprocess(command!, rest, {
    onStdout: (text) => (out += text),
    onStderr: (text) => (error += text),
  })
  child.write(input)
  child.endInput()
  const code = await child.closed
  return { code, out, error }
}
