// Runs `samsa` commands as child processes, and stops them when the example exits. An application
// that connects to an existing Kafka cluster does not need this file.
import { createRequire } from 'node:module'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { createTemporaryFolder } from './data-folder.ts'
import { choosePort } from './ports.ts'
import { type Program, type ProgramOptions, startProgram } from './programs.ts'

export { exit, handleExit, onExit, warn } from './exit.ts'
export type SamsaProcess = Program

const MANIFEST = createRequire(import.meta.url).resolve('samsa/package.json')
const SAMSA = path.join(path.dirname(MANIFEST), 'bin', 'samsa')
/** How the user runs Samsa. `samsa example run` passes it, and a project has Samsa installed. */
export const SAMSA_COMMAND = process.env['SAMSA_PROGRAM_NAME'] ?? 'npx --no-install samsa'
export const BROKER_IS_READY = /is ready after/
/** A kafkajs consumer would stop at the first record that is compressed with snappy, lz4 or zstd. */
export const DECOMPRESS = '--set=compression.type=uncompressed'

/** Starts an in-memory broker with the topics of a seed folder, and with its web console. */
export async function startBroker(seed: URL, options: string[] = []) {
  const port = await choosePort('KAFKA_PORT', 9092)
  const consolePort = await choosePort('CONSOLE_PORT', 8092)
  const ports = [`--port=${port}`, `--console-port=${consolePort}`]
  const args = [
    'start',
    '--memory',
    `--seed=${fileURLToPath(seed)}`,
    DECOMPRESS,
    ...ports,
    ...options,
  ]
  // In the user's folder, it would read samsa.yaml and become that project's broker.
  await startSamsa(args, { ready: BROKER_IS_READY, cwd: createTemporaryFolder('samsa-example') })
  return { bootstrapServers: `localhost:${port}`, mapUrl: `http://localhost:${consolePort}/flow` }
}

/** By default, the example shows the command's warnings, exits with it, and kills it at the end. */
export function startSamsa(
  args: readonly string[],
  { name = `samsa ${args[0]}`, ...options }: ProgramOptions & { name?: string },
): Promise<SamsaProcess> {
  // The broker would take the example's KAFKA_PORT for a configuration key, and warn about it.
  const variables = Object.entries(process.env).filter(([key]) => !key.startsWith('KAFKA_PORT'))
  return startProgram(name, [process.execPath, SAMSA, ...args], {
    env: Object.fromEntries(variables),
    show: /^(\S+ (WARN|ERROR) |Warning)/,
    stopSignal: 'SIGKILL',
    isEssential: true,
    ...options,
  })
}
