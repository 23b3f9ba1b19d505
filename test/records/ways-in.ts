// The ways in which a file of records reaches a topic. A new way needs only an entry here.
import { parseExact } from '../../base/exact-json.ts'
import { parseImport } from '../../src/addons/console/import.ts'
import { writeRecords } from '../../src/addons/console/produce.ts'
import type { RecordToSend } from '../../src/testing/records/record.ts'
import type { Bench, Target } from './bench.ts'
import { OTHER_SUBJECT, type RecordFile, SCHEMAS } from './generator.ts'

export interface WayIn {
  /** Default: the way reads every file. */
  readonly reads?: (file: RecordFile) => boolean
  /** Writes to an empty topic. Resolves with the message if it has refused a record. */
  readonly write: (bench: Bench, target: Target, file: RecordFile) => Promise<string | undefined>
}

const isJson = ({ name }: RecordFile) => name === 'data.jsonl'
const linesOf = ({ text }: RecordFile) => text.split('\n').filter((line) => line !== '')

/** The ways that read Samsa's record format. */
export const WAYS_IN: Readonly<Record<string, WayIn>> = {
  "a seed's file": {
    write: (bench, target, file) => seed(bench, seedFiles(target, file)),
  },
  'an inline seed': {
    reads: isJson,
    write: (bench, target, file) =>
      seed(bench, seedFiles(target, file, `[${linesOf(file).join()}]`)),
  },
  'produce --json from a file': produce(['--json'], 'file'),
  'produce --json from a pipe': produce(['--json'], 'pipe'),
  'produce --format records from a file': produce(['--format', 'records'], 'file'),
  'produce --format records from a pipe': produce(['--format', 'records'], 'pipe'),
  "the console's import": {
    async write({ session }, { topic }, { name, text }) {
      const base64 = Buffer.from(text).toString('base64')
      const file = { topic, name, form: {} }
      const { records, failure } = await parseImport(session, { file, base64, isLast: true })
      if (failure !== undefined) return failure.message
      const drafts = records.map(({ draft }) => draft)
      return writeRecords(session, { topic, records: drafts }).then(
        (result) => result.failure?.error,
        (error: Error) => error.message,
      )
    },
  },
}

/** The ways that take an application's values. */
export const TEST_WAYS_IN: Readonly<Record<string, WayIn>> = {
  'the fixture': {
    // A bigint needs a named schema.
    reads: (file) => hasOnlyValues(file) && !/"(?:key|value)":\d{16}/.test(file.text),
    write: ({ kafka }, { topic }, file) =>
      kafka.produce(topic, linesOf(file).map((line) => parseExact(line)) as RecordToSend[]).then(
        () => undefined,
        (error: Error) => error.message,
      ),
  },
  'the control port': {
    reads: hasOnlyValues,
    async write({ controlUrl }, { topic }, file) {
      const response = await fetch(`${controlUrl}/topics/${topic}/records`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: `[${linesOf(file).join()}]`,
      })
      const text = await response.text()
      return response.ok ? undefined : text
    },
  },
}

/** `records` is the YAML of the topic's field of that name. */
export function seedFiles(target: Target, file: RecordFile, records: string = file.name) {
  const { topic, partitions, config = {}, key, value } = target
  const subjects = {
    [OTHER_SUBJECT.name]: OTHER_SUBJECT.file,
    [`${topic}-key`]: key,
    [`${topic}-value`]: value,
  }
  const fields = `partitions: ${partitions}, config: ${JSON.stringify(config)}, records: ${records}`
  return {
    ...Object.fromEntries(Object.entries(SCHEMAS).map(([name, { text }]) => [name, text])),
    [file.name]: file.text,
    'seed.yaml': `schemas: ${JSON.stringify(subjects)}\ntopics: { ${topic}: { ${fields} } }\n`,
  }
}

async function seed(bench: Bench, files: Record<string, string>) {
  const { code, error } = await bench.samsa(['seed', '/seed'], { seed: files })
  return code === 0 ? undefined : error
}

function produce(options: string[], source: 'file' | 'pipe'): WayIn {
  return {
    reads: (file) => options[0] !== '--json' || isJson(file),
    async write(bench, { topic }, { text }) {
      const { code, error } = await bench.samsa(['produce', topic, ...options], { [source]: text })
      return code === 0 ? undefined : error
    },
  }
}

/** Whether the records have none of the notations that only files have, such as dates as text. */
function hasOnlyValues(file: RecordFile): boolean {
  const notation = /"base64"|"source"|"(?:timestamp|partition)":["-]|"headers":(?:\[\{|\{"\w+":\d)/
  return isJson(file) && !notation.test(file.text)
}
