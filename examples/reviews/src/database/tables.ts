// Creates the tables of schema.sql. The topics keep every review, so the tables are only a view of
// them. If schema.sql changes, the tables are replaced and filled again instead of being migrated.
import { randomBytes } from 'node:crypto'
import { Client, type Pool } from 'pg'
import { readTextFile } from '../../../lib/text-file.ts'

export async function prepareTables(): Promise<void> {
  const schema = readTextFile(new URL('../../schema.sql', import.meta.url))
  const database = new Client()
  await database.connect()
  try {
    await database.query('create table if not exists generation (id text, definition text)')
    const { rows } = await database.query<{ definition: string }>('select * from generation')
    if (rows[0]?.definition === schema) return
    if (rows.length > 0) console.error('schema.sql has changed, so the tables are filled again.\n')

    await database.query('begin')
    await database.query('drop schema public cascade; create schema public')
    await database.query('create table generation (id text, definition text)')
    const id = randomBytes(2).toString('hex')
    await database.query('insert into generation values ($1, $2)', [id, schema])
    await database.query(schema).catch((error: Error) => {
      throw new Error(`Cannot apply schema.sql: ${error.message}`)
    })
    await database.query('commit')
  } finally {
    await database.end()
  }
}

/** Returns an ID that changes whenever the tables start empty. */
export async function generationOf(database: Pool): Promise<string> {
  const { rows } = await database.query<{ id: string }>('select id from generation')
  return rows[0]!.id
}
