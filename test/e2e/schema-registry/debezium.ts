// Streams the changes of a PostgreSQL table into Samsa with Debezium and Kafka Connect. The records
// are Avro, with schemas registered by Confluent's Java client. Confluent's Python deserializer
// reads them.
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { classPath, TOOLS_VERSION } from '../apache-kafka/libs.ts'
import { stablePort } from '../../support/port.ts'
import { programOutput, runProgram, startProgram } from '../../support/program.ts'
import { fetched } from '../real-clients/fetched.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { CLIENTS, python } from './serializers.ts'

const PATIENCE_MS = 600_000
const TOPIC = 'shop.public.orders'

export async function checkDebezium(
  { servers, url, home }: { servers: string; url: string; home: string },
  say: (line: string) => void,
): Promise<void> {
  const database = await startPostgres(path.join(home, 'database'))
  await database.sql(
    `create table orders (id int primary key, item text not null); insert into orders values (1, 'tea')`,
  )
  const connect = await startConnect(home, servers, url, database.port)
  try {
    const [began] = await connect.line(/Processing messages|Task is being killed/, PATIENCE_MS)
    assert.equal(began, 'Processing messages')
    for (const statement of [
      `insert into orders values (2, 'Käse')`,
      `alter table orders add cents bigint`,
      `update orders set cents = 450 where id = 2`,
      `delete from orders where id = 1`,
    ]) {
      await database.sql(statement)
    }
    const words = ['-B', `${CLIENTS}/python/changes.py`, servers, url, TOPIC, '5']
    assert.deepEqual(JSON.parse(await programOutput(python(), words)), [
      [{ id: 1 }, 'r', { id: 1, item: 'tea' }],
      [{ id: 2 }, 'c', { id: 2, item: 'Käse' }],
      [{ id: 2 }, 'u', { id: 2, item: 'Käse', cents: 450 }],
      [{ id: 1 }, 'd', null],
      [{ id: 1 }, null, null],
    ])
    assert.deepEqual(await (await fetch(`${url}/subjects/${TOPIC}-value/versions`)).json(), [1, 2])
    say('debezium: a snapshot, an insert, an update and a delete; a new column is version 2')
    // Old records have no value for this column.
    await database.sql('delete from orders; alter table orders add shop text not null')
    await database.sql(`insert into orders values (3, 'jam', 1, 'b')`)
    await connect.line(/RestClientException: .*incompatible.*shop.*error code: 40901/, PATIENCE_MS)
    say('debezium: a new column that is NOT NULL stops the connector with 409, which names it')
  } finally {
    await connect.kill()
    await database.stop()
  }
}

async function startPostgres(folder: string) {
  const root = '/usr/lib/postgresql'
  const bin = path.join(root, readdirSync(root).sort().at(-1), 'bin')
  const port = await stablePort()
  mkdirSync(folder)
  // PostgreSQL refuses to run as root.
  const isRoot = process.getuid?.() === 0
  if (isRoot) runProgram('chown', ['postgres', folder])
  const as = isRoot ? ['setpriv', '--reuid=postgres', '--regid=postgres', '--clear-groups'] : []
  const init = [
    '-U',
    'test',
    '-A',
    'trust',
    '-E',
    'UTF8',
    '--locale=C',
    '--no-sync',
    `${folder}/data`,
  ]
  await programOutput('env', [...as, `${bin}/initdb`, ...init], { cwd: folder })
  const settings = ['listen_addresses=127.0.0.1', 'wal_level=logical', 'fsync=off']
  const words = [
    '-D',
    `${folder}/data`,
    '-k',
    folder,
    '-p',
    `${port}`,
    ...settings.flatMap((each) => ['-c', each]),
  ]
  const server = startProgram('env', [...as, `${bin}/postgres`, ...words], {
    logFile: `${folder}.log`,
    cwd: folder,
  })
  await server.line(/ready to accept connections/, PATIENCE_MS)
  const psql = [
    '-h',
    '127.0.0.1',
    '-p',
    `${port}`,
    '-U',
    'test',
    '-v',
    'ON_ERROR_STOP=1',
    'postgres',
  ]
  return {
    port,
    sql: (input: string) => programOutput(`${bin}/psql`, psql, { input }),
    stop: () => server.stop(),
  }
}

async function startConnect(home: string, servers: string, url: string, port: number) {
  const [pom, source] = [`${CLIENTS}/java/pom.xml`, `${CLIENTS}/java/RegistryConverter.java`]
  const jars = `${classPath(TOOLS_VERSION)}:${mavenLibs('registry-debezium', pom)}/*`
  const classes = fetched('registry-converter', [pom, source], (fresh) => {
    runProgram('javac', ['-proc:none', '-cp', jars, '-d', fresh, source])
  })
  const file = (name: string, properties: Record<string, string | number>): string => {
    const lines = Object.entries(properties).map(([key, value]) => `${key}=${value}\n`)
    writeFileSync(path.join(home, name), lines.join(''))
    return path.join(home, name)
  }
  const worker = file('worker.properties', {
    'bootstrap.servers': servers,
    listeners: `http://127.0.0.1:${await stablePort()}`,
    'offset.storage.file.filename': path.join(home, 'offsets'),
    'plugin.discovery': 'service_load',
    'key.converter': 'RegistryConverter',
    'key.converter.schema.registry.url': url,
    'value.converter': 'RegistryConverter',
    'value.converter.schema.registry.url': url,
  })
  mkdirSync(path.join(home, 'META-INF/services'), { recursive: true })
  writeFileSync(
    path.join(home, 'META-INF/services/org.apache.kafka.connect.storage.Converter'),
    'RegistryConverter',
  )
  const connector = file('connector.properties', {
    name: 'shop',
    'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
    'plugin.name': 'pgoutput',
    'database.hostname': '127.0.0.1',
    'database.port': port,
    'database.user': 'test',
    'database.password': 'none',
    'database.dbname': 'postgres',
    'topic.prefix': 'shop',
  })
  const logging = file('log4j2.properties', {
    'appender.out.type': 'Console',
    'appender.out.name': 'out',
    'rootLogger.level': 'INFO',
    'rootLogger.appenderRef.out.ref': 'out',
  })
  const java = [
    '-Xmx400m',
    '-XX:+UseSerialGC',
    '-XX:TieredStopAtLevel=1',
    `-Dlog4j2.configurationFile=${logging}`,
  ]
  const main = ['org.apache.kafka.connect.cli.ConnectStandalone', worker, connector]
  return startProgram('java', [...java, '-cp', `${jars}:${classes}:${home}`, ...main], {
    logFile: path.join(home, 'connect.log'),
  })
}
