// Loads seeds from memory, and applies them to an in-memory broker.
import { onTestFinished } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { silentLogger } from '../../../base/logger.ts'
import { seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { type ApplyOptions, applySeed } from '../../../src/addons/seed/apply.ts'
import { type ExportOptions, exportSeed } from '../../../src/addons/seed/export.ts'
import { type LoadOptions, loadSeed } from '../../../src/addons/seed/load.ts'
import type { Seed } from '../../../src/addons/seed/seed.ts'
import { Client, consume, type ConsumedRecord } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startBrokers } from '../../../src/testing/setup/start-brokers.ts'
import type { StartKafkaOptions } from '../../../src/testing/arguments/start-options.ts'
import { stopBrokers } from '../../../src/testing/brokers/started.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { parentOf } from '../../../storage/fs/path.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'

export type Files = Record<string, string | Buffer>

export const NOW = Date.UTC(2026, 0, 1)

export function load(
  files: Files,
  config: Record<string, string> = {},
  warnings: string[] = [],
  nowMs = NOW,
  signal?: AbortSignal,
): Promise<Seed> {
  return loadSeed({
    ...loadOptions(files, config),
    clock: { ...systemClock(), now: () => nowMs },
    signal,
    warn: (message) => warnings.push(message),
  })
}

export function loadOptions(files: Files, config: Record<string, string> = {}): LoadOptions {
  const fs = new MemoryFileSystem({ defer: (run) => run(), now: () => NOW })
  for (const [name, content] of Object.entries(files)) {
    fs.mkdir(parentOf(`/seed/${name}`))
    writeFile(fs, `/seed/${name}`, Buffer.from(content))
  }
  const clock = { ...systemClock(), now: () => NOW }
  return { fs, directory: '/seed', clock, brokerSetting: (name) => config[name] }
}

export async function exportFiles(client: Client, options: Omit<ExportOptions, 'append'>) {
  const files = new Map<string, string>()
  const append = (path: string, added: string) => files.set(path, (files.get(path) ?? '') + added)
  await exportSeed(client, { ...options, append })
  return files
}

export function lines(records: readonly object[]): string {
  return records.map((record) => `${JSON.stringify(record)}\n`).join('')
}

export function avro(name: string, fields: readonly object[]): string {
  return JSON.stringify({ type: 'record', name, fields })
}

/** The clients bypass ACLs, unless `isExternal` makes them connect like applications. */
export async function startTarget(options: StartKafkaOptions = {}, { isExternal = false } = {}) {
  const started = await startBrokers(options)
  const { instruments, port, registry } = started
  const connect = () =>
    new Client({
      network: isExternal ? tcpNetwork() : instruments.network.inner,
      clock: instruments.machineClock,
      bootstrap: [{ host: '127.0.0.1', port }],
    })
  const client = connect()
  onTestFinished(async () => {
    await client.close()
    await registry?.stop()
    await stopBrokers(started)
    instruments.stop()
  })
  const warnings: string[] = []
  const defaults: ApplyOptions = {
    log: { ...silentLogger, warn: (message) => void warnings.push(message) },
    random: seededRandom(1),
    nowMs: NOW,
    registry: registry?.serve,
    isDurable: true,
  }
  return {
    started,
    client,
    warnings,
    /** Applies the seed with a new client, as a new process would. */
    async apply(seed: Seed, more: Partial<ApplyOptions> = {}) {
      const own = connect()
      try {
        return await applySeed(own, seed, { ...defaults, ...more })
      } finally {
        await own.close()
      }
    },
    async records(topic: string): Promise<ConsumedRecord[]> {
      client.invalidateTopic(topic)
      const found: ConsumedRecord[] = []
      for await (const batch of consume(client, topic, { codecs: new Codecs() })) {
        found.push(...batch)
      }
      return found.sort((a, b) => a.partition - b.partition || a.offset - b.offset)
    },
  }
}

export function text(bytes: Uint8Array | null): string | null {
  return bytes && Buffer.from(bytes).toString()
}
