// Runs the `samsa` command, for checks that inspect the example's broker.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

const program = fileURLToPath(new URL('bin/samsa', import.meta.resolve('samsa/package.json')))

/** Runs a command with --json and returns the objects that it prints. */
export async function samsa(...args) {
  const broker = ['--bootstrap-server', process.env.KAFKA ?? 'localhost:9092']
  const options = { maxBuffer: 2 ** 28 }
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...args, '--json', ...broker], options)
  return stdout.split('\n').filter(Boolean).map((line) => JSON.parse(line))
}

/** Returns all committed records of a topic, with their values parsed as JSON. */
export async function readTopic(topic) {
  const records = await samsa('consume', topic, '--from-beginning', '--committed')
  return records.map((record) => ({ ...record, value: JSON.parse(record.value) }))
}
