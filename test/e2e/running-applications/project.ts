// A project in a temporary folder, whose seed gains a schema with each edit.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput } from '../../support/program.ts'

export const TOPIC = 'events'

/** All these schemas have the same encoding, so a wrong ID decodes without an error. */
export function recordSchema(name: string): string {
  return JSON.stringify({ type: 'record', name, fields: [{ name, type: 'string' }] })
}

export class Project {
  readonly #program: string
  readonly #root = mkdtempSync(path.join(tmpdir(), 'samsa-applications-'))
  readonly #subjects: string[] = []

  constructor(program: string, inMemory: boolean) {
    this.#program = path.resolve(program)
    for (const name of ['.git', 'seed']) mkdirSync(path.join(this.#root, name))
    const ports = 'port: 0\nschema-registry-port: 0\nconsole-port: 0'
    this.#write('samsa.yaml', `${ports}\nseed: seed\nmemory: ${inMemory}\n`)
    this.#write('seed/seeded.avsc', recordSchema('seeded'))
    this.edit()
  }

  /** Adds a schema before the others, so that an empty registry would number them differently. */
  edit(): void {
    const name = `added${this.#subjects.length}`
    this.#subjects.unshift(name)
    this.#write(`seed/${name}.avsc`, recordSchema(name))
    const schemas = {
      ...Object.fromEntries(this.#subjects.map((subject) => [subject, `${subject}.avsc`])),
      [`${TOPIC}-value`]: { file: 'seeded.avsc', compatibility: 'NONE' },
    }
    const records = [{ key: 'seeded-0', value: { seeded: 'seeded-0' } }]
    this.#write('seed/seed.yaml', JSON.stringify({ topics: { [TOPIC]: { records } }, schemas }))
  }

  run(command: string): Promise<string> {
    const words = [this.#program, ...command.split(' ')]
    return programOutput(process.execPath, words, { cwd: this.#root })
  }

  /** Reads the committed records with a new registry client. */
  async stored(): Promise<{ key: string; value: unknown }[]> {
    const { schemaRegistryUrl: url } = JSON.parse(await this.run('status --json'))
    const printed = await this.run(
      `consume ${TOPIC} --from-beginning --json --schema-registry ${url}`,
    )
    return printed
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line))
  }

  async remove(): Promise<void> {
    await this.run('stop')
    rmSync(this.#root, { recursive: true })
  }

  #write(name: string, text: string): void {
    writeFileSync(path.join(this.#root, name), text)
  }
}
