// The ways in which a topic becomes a file of records. A new way needs only an entry here.
import { expect } from 'vitest'
import { exportRecords } from '../../src/addons/console/export.ts'
import { readFile } from '../../storage/fs/whole-file.ts'
import type { Bench } from './bench.ts'
import type { RecordFile } from './generator.ts'

export interface WayOut {
  /** Whether a copy's values have the same bytes, and not only the same meaning. */
  readonly isExact: boolean
  readonly read: (bench: Bench, topic: string) => Promise<RecordFile>
}

export const WAYS_OUT: Readonly<Record<string, WayOut>> = {
  'consume --json': { isExact: false, read: consume([]) },
  'consume --json on a terminal': { isExact: false, read: consume([], true) },
  'consume --json through jq': {
    isExact: false,
    async read(bench, topic) {
      const { name, text } = await consume([])(bench, topic)
      // Like jq 1.6, JSON.parse reads each number as a double.
      return { name, text: text.replaceAll(/^.+$/gm, (line) => JSON.stringify(JSON.parse(line))) }
    },
  },
  'consume --json --raw': { isExact: true, read: consume(['--raw']) },
  'samsa export': {
    isExact: false,
    async read(bench, topic) {
      const { code, error, fs } = await bench.samsa(['export', '/out', '--topic', topic])
      expect(code, error).toBe(0)
      const text = Buffer.from(readFile(fs, `/out/records/${topic}.jsonl`)).toString()
      return { name: 'data.jsonl', text }
    },
  },
  "the console's JSON Lines": { isExact: true, read: download('jsonl', false) },
  "the console's decoded JSON Lines": { isExact: false, read: download('jsonl', true) },
  "the console's CSV": { isExact: true, read: download('csv', false) },
  "the console's decoded CSV": { isExact: false, read: download('csv', true) },
}

function consume(options: string[], isOutputTerminal = false): WayOut['read'] {
  return async (bench, topic) => {
    const words = ['consume', topic, '--from-beginning', '--json', ...options]
    const { code, out, error } = await bench.samsa(words, { isOutputTerminal })
    expect(code, error).toBe(error.includes('Cannot decode') ? 1 : 0)
    return { name: 'data.jsonl', text: out }
  }
}

function download(format: 'jsonl' | 'csv', isDecoded: boolean): WayOut['read'] {
  return async ({ session }, topic) => {
    const request = { topic, partitions: null, format, isDecoded, decoders: {} }
    const pieces = await Array.fromAsync(exportRecords(session, request))
    return { name: `data.${format}`, text: pieces.join('') }
  }
}
