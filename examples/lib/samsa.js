// The command `samsa`, for checks that look at the broker of their demo.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

const program = fileURLToPath(new URL('../../bin/samsa', import.meta.url))
const broker = ['--bootstrap-server', process.env.KAFKA ?? 'localhost:9092']

/** The objects that a command prints with --json. */
export async function samsa(...words) {
  const options = { maxBuffer: 2 ** 28 }
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...words, '--json', ...broker], options)
  return stdout.split('\n').filter(Boolean).map((line) => JSON.parse(line))
}

/** All committed records of a topic whose values are JSON. */
export async function readTopic(topic) {
  const records = await samsa('consume', topic, '--from-beginning', '--committed')
  return records.map((record) => ({ ...record, value: JSON.parse(record.value) }))
}
