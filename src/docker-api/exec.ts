// Runs the commands that a test executes in a container: Testcontainers' port checks, and some of
// Kafka's tools. A command is data. No shell or process is started.
import type { Container } from './container.ts'
import { inlineScript, shellWords } from './shell-words.ts'

export interface ExecResult {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
  /** Whether Samsa has rejected the command. `stderr` then has the reason. */
  readonly isRejected?: boolean
}

/** Runs one of Kafka's tools in a container, or rejects the command. */
export type ExecuteTool = (container: Container, words: readonly string[]) => Promise<ExecResult>

/** The exit codes of a shell. */
export const EXIT_NOT_ALLOWED = 126
export const EXIT_NOT_FOUND = 127
/** The Kafka modules publish the port of their embedded ZooKeeper and wait for it. */
export const ZOOKEEPER_PORT = 2181

export async function execute(
  executeTool: ExecuteTool,
  container: Container,
  command: readonly string[],
): Promise<ExecResult> {
  const script = inlineScript(command)
  const ports = checkedPorts(script ?? '')
  if (ports.length > 0) {
    const isOpen = (port: number): boolean =>
      container.service !== undefined &&
      (container.network.isListening(port) || container.spec.ports.has(port))
    return { exitCode: ports.every(isOpen) ? 0 : 1, stdout: '', stderr: '' }
  }
  const words = script === undefined ? command : shellWords(script)
  if (words === undefined) {
    return rejectedResult(
      EXIT_NOT_FOUND,
      'Samsa has no shell in a container, so it cannot run pipes, command lists, redirections ' +
        'or variables. Execute one Kafka tool at a time, or use a Kafka client.',
    )
  }
  return executeTool(container, words)
}

/** Returns the ports that one of Testcontainers' port checks looks for with grep, nc or bash. */
function checkedPorts(script: string): number[] {
  const checks =
    /(?:nc -vz -w 1 localhost |<\/dev\/tcp\/localhost\/)(\d+)|grep -i '?:(?:0\*)?([\da-f]+)/g
  if (!/^(while true; do \( true |true |cat \/proc\/net\/tcp|nc -vz |<\/dev\/tcp\/)/.test(script)) {
    return []
  }
  return Array.from(script.matchAll(checks), ([, decimal, hex]) =>
    decimal === undefined ? Number.parseInt(hex!, 16) : Number(decimal),
  )
}

export function rejectedResult(exitCode: number, reason: string): ExecResult {
  return { exitCode, stdout: '', stderr: `${reason}\n`, isRejected: true }
}
