// Runs Samsa's own commands and a small streams application as child processes, for the checks of
// src/client.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Program, programOutput, startProgram } from '../../support/program.ts'
import type { Trial } from './trial.ts'

/** Runs a `bin/samsa` command to completion. Rejects with its output if it fails. */
export function samsa(words: readonly string[], input?: string): Promise<string> {
  const options = { timeoutMs: 120_000, ...(input !== undefined && { input }) }
  return programOutput(process.execPath, ['bin/samsa', ...words], options)
}

/** Starts Node with these arguments, and kills it when the trial ends. */
export function startNode(trial: Trial, words: readonly string[]): Program {
  const logFile = path.join(trial.directory(), 'program.log')
  const program = startProgram(process.execPath, words, { logFile })
  trial.after(() => program.kill())
  return program
}

/** Starts a streams application that counts records by key. It prints "running" once started. */
export function startCounting(
  trial: Trial,
  options: { bootstrapServers: string; from: string; to: string; processingGuarantee?: string },
): Program {
  const { from, to, ...settings } = options
  const file = path.join(trial.directory(), 'counting.mjs')
  writeFileSync(
    file,
    `import { KafkaStreams, Serdes, StreamsBuilder } from '${pathToFileURL('dist/streams.js').href}'
    const serdes = { key: Serdes.string, value: Serdes.string }
    const builder = new StreamsBuilder()
    builder.stream('${from}', serdes).groupByKey().count({ as: 'counts' }).toStream()
      .mapValues((count) => String(count), Serdes.string).to('${to}', serdes)
    const options = { applicationId: 'to-${to}', ...${JSON.stringify(settings)} }
    const streams = new KafkaStreams(builder.build(), options)
    process.once('SIGTERM', () => streams.close())
    await streams.start()
    console.log('running')`,
  )
  return startNode(trial, [file])
}

/** Returns the committed records of a topic as sorted lines of `key:value`. */
export async function linesOf(server: string, topic: string): Promise<string[]> {
  const words = ['consume', topic, '-b', server, '--from-beginning', '--committed', '-k', ':']
  const printed = await samsa(words)
  return printed
    .split('\n')
    .filter((line) => line !== '')
    .toSorted()
}
