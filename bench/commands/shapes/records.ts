// The commands that write and read records, on records of several shapes.
import { broker, countOf, manyPartitions, manyTopics } from './set-ups.ts'
import { type Expected, type SetUp, type Shape, type Stage, times } from './stage.ts'

const COLUMNS = times(200, (i) => `column${i}`)
const AVRO = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'int' },
    { name: 'city', type: 'string' },
    { name: 'amount', type: 'double' },
  ],
}
const PROTOBUF =
  'syntax = "proto3"; message Order { int32 id = 1; string city = 2; double amount = 3; }'
const JSON_SCHEMA = {
  type: 'object',
  properties: { id: { type: 'integer' }, city: { type: 'string' }, amount: { type: 'number' } },
}

/** Lines of input, and the options with which `samsa produce` reads them. */
interface Load {
  readonly name: string
  readonly count: number
  readonly unit: string
  readonly line: (index: number) => string
  readonly options?: string
}

const orderOf = (i: number): string =>
  JSON.stringify({ id: i, city: `city-${i % 97}`, amount: i / 4 })

export function recordShapes(stage: Stage): Shape[] {
  const { scale, servers } = stage
  const registry = `--schema-registry http://127.0.0.1:${stage.port + 1}`
  const orders = { count: 20_000 * scale, unit: 'orders', line: orderOf }
  const withSchema = (name: string, file: string, schema: string): Load => {
    return { ...orders, name, options: `${registry} --value-schema ${stage.write(file, schema)}` }
  }
  const rows = { count: 1000 * scale, unit: 'rows of 200 columns' }
  const small: Load = { ...orders, name: 'small' }
  const large: Load = {
    name: 'large',
    count: 10 * scale,
    unit: 'records of 900 KB',
    line: (i) => JSON.stringify({ id: i, text: 'x'.repeat(900_000) }),
  }
  const keys: Load = {
    name: 'long-keys',
    count: 1000 * scale,
    unit: 'keys of 4 KB',
    line: (i) => `${`${i}`.padEnd(4000, 'k')}|value`,
    options: '-k |',
  }
  const table: Load = {
    ...rows,
    name: 'wide-table',
    line: (i) => COLUMNS.map((_, column) => i + column).join(','),
    options: `--format table --columns ${COLUMNS.join(',')}`,
  }
  const values: Load = {
    ...rows,
    name: 'wide-values',
    line: (i) => JSON.stringify(Object.fromEntries(COLUMNS.map((name) => [name, `${i}`]))),
    options: '--format values --key-field column0',
  }
  const json: Load = {
    ...orders,
    name: 'json',
    line: (i) => JSON.stringify({ key: `${i}`, value: orderOf(i) }),
    options: '--json',
  }
  const largeJson: Load = {
    ...large,
    name: 'large-json',
    line: (i) => JSON.stringify({ value: large.line(i) }),
    options: '--json',
  }
  const headers: Load = {
    name: 'headers',
    count: 1000 * scale,
    unit: 'records of 100 headers',
    line: (i) =>
      JSON.stringify({
        value: `${i}`,
        headers: Object.fromEntries(times(100, (one) => [`h${one}`, 'v'])),
      }),
    options: '--json',
  }
  const avro = withSchema('avro', 'order.avsc', JSON.stringify(AVRO))
  const schemas = [
    avro,
    withSchema('protobuf', 'order.proto', PROTOBUF),
    withSchema('json-schema', 'order.json', JSON.stringify(JSON_SCHEMA)),
  ]
  const codecs = ['gzip', 'snappy', 'lz4', 'zstd'].map((name): Load => ({
    ...orders,
    name,
    options: `--compression ${name}`,
  }))

  const sizeOf = (load: Load): string => `${load.count} ${load.unit}`
  const inputOf = (load: Load) => () => `${times(load.count, load.line).join('\n')}\n`
  const produceLine = (load: Load, topic: string): string =>
    `produce ${topic} -b ${servers} ${load.options ?? ''}`.trim()
  const loaded = new Map<Load, SetUp>()
  /** Returns the set-up that fills the topic with the load's name. */
  const topicOf = (load: Load): SetUp[] => {
    if (!loaded.has(load))
      loaded.set(load, () => stage.run(produceLine(load, load.name), { input: inputOf(load) }))
    return [broker, loaded.get(load)]
  }
  const write = (name: string, load: Load, line: string, program?: string): Shape =>
    stage.command(`${name}, ${load.name}`, sizeOf(load), [broker], line, 0, {
      input: inputOf(load),
      program,
    })
  const read = (
    name: string,
    load: Load,
    line: string,
    expected: Expected = load.count,
    program?: string,
  ): Shape =>
    stage.command(`${name}, ${load.name}`, sizeOf(load), topicOf(load), line, expected, { program })
  const produce = (load: Load): Shape =>
    write('produce', load, produceLine(load, `to-${load.name}`))
  const consume = (load: Load, options = '', expected?: Expected): Shape => {
    const name = `consume ${options.split(' ')[0]}`.trim()
    return read(
      name,
      load,
      `consume ${load.name} --from-beginning -b ${servers} ${options}`.trim(),
      expected,
    )
  }
  const kcat = (load: Load, options = ''): Shape[] => [
    write('kcat -P', load, `-P -b ${servers} -t kcat-${load.name} ${options}`.trim(), 'kcat'),
    read(
      'kcat -C',
      load,
      `-C -e -q -b ${servers} -t ${load.name} ${options}`.trim(),
      load.count,
      'kcat',
    ),
  ]
  const script = (tool: string, topic: string): string =>
    `kafka ${tool} --bootstrap-server ${servers} --topic ${topic}`
  const scripts = (load: Load): Shape[] => [
    write('kafka-console-producer', load, script('console-producer', `script-${load.name}`)),
    read(
      'kafka-console-consumer',
      load,
      `${script('console-consumer', load.name)} --from-beginning --max-messages ${load.count}`,
    ),
  ]
  const folderOf = (load: Load): string => stage.path('data', `${load.name}-0`)
  const files = (load: Load): Shape[] => [
    read('log dump', load, `log dump ${folderOf(load)}`, 1),
    read('log dump --records', load, `log dump ${folderOf(load)} --records`),
    read('log dump --records --json', load, `log dump ${folderOf(load)} --records --json`),
    read('log verify --deep', load, `log verify ${folderOf(load)} --deep`, 1),
    read(
      'kafka-dump-log',
      load,
      `kafka dump-log --print-data-log --files ${folderOf(load)}/${'0'.repeat(20)}.log`,
    ),
    read(
      'export',
      load,
      `export ${stage.path(`export-${load.name}`)} -t ${load.name} -b ${servers}`,
      1,
    ),
  ]
  const n = countOf(stage)
  const spread = (
    name: string,
    unit: string,
    given: SetUp,
    line: string,
    program?: string,
  ): Shape => stage.command(`${name}, many ${unit}`, `${n} ${unit}`, [given], line, n, { program })
  return [
    ...[small, large, keys, table, values, json, largeJson, headers, ...schemas, ...codecs].map(
      produce,
    ),
    stage.command(
      'produce --generate',
      sizeOf(orders as Load),
      [broker],
      `${produceLine(avro, 'generated')} --generate ${orders.count}`,
      0,
    ),
    ...[small, large, keys, ...codecs].map((load) => consume(load)),
    ...[small, large, keys].flatMap((load) => [
      consume(load, '--json'),
      consume(load, String.raw`--format %k:%o:%s\n`),
    ]),
    ...[small, large, values].map((load) =>
      consume(load, '--filter value.id>=0||value.column0!=""'),
    ),
    consume(small, `--group billing --max ${small.count}`),
    read('consume --last', small, `consume small --last 10 -b ${servers}`, 10),
    ...schemas.map((load) => consume(load, registry)),
    ...kcat(small),
    ...kcat(large),
    ...kcat(keys, '-K |'),
    ...[small, large].flatMap(scripts),
    read(
      'kafka-producer-perf-test',
      small,
      `${script('producer-perf-test', 'perf')} --num-records ${small.count} --record-size 50 --throughput -1`,
      /records sent/,
    ),
    read(
      'kafka-consumer-perf-test',
      small,
      `${script('consumer-perf-test', 'small')} --num-records ${small.count}`,
      2,
    ),
    ...[small, large, headers].flatMap(files),
    spread(
      'consume --regex',
      'topics',
      manyTopics,
      `consume topic-.* --regex --from-beginning -b ${servers}`,
    ),
    spread(
      'consume --regex --group',
      'topics',
      manyTopics,
      `consume topic-.* --regex --from-beginning -g all -n ${n} -b ${servers}`,
    ),
    spread(
      'kafka-console-consumer',
      'topics',
      manyTopics,
      `kafka console-consumer --bootstrap-server ${servers} --include topic-.* --from-beginning --max-messages ${n}`,
    ),
    spread('consume', 'partitions', manyPartitions, `consume wide --from-beginning -b ${servers}`),
    spread('consume --last', 'partitions', manyPartitions, `consume wide --last 1 -b ${servers}`),
    spread('kcat -C', 'partitions', manyPartitions, `-C -e -q -t wide -b ${servers}`, 'kcat'),
  ]
}
