// Starts the broker, the database and the five services. The services get the addresses of the
// servers from environment variables.
import { fileURLToPath } from 'node:url'
import { createClient } from '../../lib/client.ts'
import { DEAD_LETTER_CONFIG } from '../../lib/dead-letters.ts'
import type { Program } from '../../lib/programs.ts'
import { configureTopics } from '../../lib/topic-configs.ts'
import type { Workspace } from '../../lib/workspace.ts'
import { prepareTables } from './database/tables.ts'
import { findPostgreSql, INSTALL_POSTGRESQL, startPostgreSql } from './database/postgresql.ts'
import { startPglite } from './database/pglite.ts'
import { TOPICS } from './review.ts'

const SEED = fileURLToPath(new URL('../seed', import.meta.url))
/** Each is a program in src/services. */
const SERVICES = ['api', 'fraud', 'statistics', 'sink', 'page']

export async function startSystem(workspace: Workspace) {
  const kafkaPort = await workspace.port('KAFKA_PORT', 9092)
  const consolePort = await workspace.port('CONSOLE_PORT', 8092)
  const registryPort = await workspace.port('REGISTRY_PORT', 8085)
  const addresses = {
    bootstrapServers: `localhost:${kafkaPort}`,
    mapUrl: `http://localhost:${consolePort}/flow`,
    registryUrl: `http://localhost:${registryPort}`,
    apiUrl: `http://localhost:${await workspace.port('API_PORT', 8081)}`,
    pageUrl: `http://localhost:${await workspace.port('PAGE_PORT', 8080)}`,
  }
  const startBroker = () =>
    workspace.startBroker([
      `--port=${kafkaPort}`,
      `--console-port=${consolePort}`,
      `--schema-registry-port=${registryPort}`,
      `--seed=${SEED}`,
    ])
  const [databaseName, broker] = await Promise.all([startDatabase(workspace), startBroker()])
  const kafka = createClient(addresses.bootstrapServers, { clientId: 'launcher' })
  await configureTopics(kafka, { [TOPICS.unreadable]: DEAD_LETTER_CONFIG })

  Object.assign(process.env, {
    KAFKA: addresses.bootstrapServers,
    MAP_URL: addresses.mapUrl,
    SCHEMA_REGISTRY_URL: addresses.registryUrl,
    API: addresses.apiUrl,
    DATABASE_NAME: databaseName,
  })
  const programs = new Map<string, Program>([['broker', broker]])
  await Promise.all(
    SERVICES.map(async (name) => programs.set(name, await workspace.startService(name))),
  )
  return { ...addresses, databaseName, programs, startBroker }
}

/** Both servers speak the same protocol, so the services use `pg` in either case. */
async function startDatabase(workspace: Workspace): Promise<'PostgreSQL' | 'PGlite'> {
  // PostgreSQL and `pg` read these variables, which the user may have set for another database.
  for (const name of Object.keys(process.env)) if (name.startsWith('PG')) delete process.env[name]
  const login = {
    port: await workspace.port('DATABASE_PORT', 5433),
    user: 'postgres',
    password: workspace.secret('database'),
  }
  const postgres = findPostgreSql(workspace)
  if ('problem' in postgres) {
    if (workspace.isVerifying) {
      throw new Error(
        `--verify needs PostgreSQL, which ${postgres.problem}.\n${INSTALL_POSTGRESQL}`,
      )
    }
    console.error(`Using PGlite, a PostgreSQL that runs in Node.js, because PostgreSQL itself`)
    console.error(`${postgres.problem}.\n`)
    await startPglite(workspace, login.port)
  } else await startPostgreSql(workspace, postgres, login)

  Object.assign(process.env, {
    PGHOST: '127.0.0.1',
    PGPORT: login.port,
    PGUSER: login.user,
    PGPASSWORD: login.password,
    PGDATABASE: 'postgres',
    PGSSLMODE: 'disable',
  })
  await prepareTables()
  return 'problem' in postgres ? 'PGlite' : 'PostgreSQL'
}
