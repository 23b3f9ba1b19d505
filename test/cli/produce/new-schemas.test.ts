// `samsa produce` registers a schema file only after the input file has passed its check.
import { expect, test } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { avro, startTarget } from '../../addons/seed/harness.ts'
import { fakeContext } from '../fake-context.ts'

async function setUp() {
  const { started, client, records } = await startTarget({ schemaRegistry: true })
  const { url } = started.registry
  const run = async (line: string, text = '') => {
    let reads = 0
    const input = async function* () {
      reads++
      yield Buffer.from(text)
    }
    const network = async () => tcpNetwork()
    const context = fakeContext({ network, clock: client.clock, input, inputFile: input })
    context.addFile('/v.avsc', avro('V', [{ name: 'n', type: 'int' }]))
    context.addFile('/k.avsc', '"string"')
    const address = line.startsWith('schemas') ? [] : ['-b', `127.0.0.1:${started.port}`]
    const code = await runCommand(context, [
      ...line.split(' '),
      ...address,
      '--schema-registry',
      url,
    ])
    return { code, reads, ...context.printed }
  }
  return { run, records, topics: async () => (await client.metadata(null)).topics }
}

const SCHEMAS = '--value-schema /v.avsc --key-schema /k.avsc'

test('a refused file creates no topic and no schema, and a good one is read once', async () => {
  const { run, topics } = await setUp()
  const command = `produce t --format table --key-field n ${SCHEMAS}`
  expect((await run(command, 'n\n1\n1.5\n')).error).toMatch(/^samsa: Nothing was sent. Line 3/)
  expect([(await run('schemas')).out, await topics()]).toEqual(['', []])
  expect(await run(command, 'n\n1\n2\n')).toMatchObject({ code: 0, reads: 1 })
  expect((await run('consume t --from-beginning -k :')).out).toMatch(
    /^"?1"?:{"n":1}\n"?2"?:{"n":2}\n$/,
  )
})

test('only the encoded values get the new ID, and a bad line of --json is skipped', async () => {
  const { run, records } = await setUp()
  const lines = [
    '{"value":{"n":1}}',
    '{"value":{"base64":"AAAAAAAC"}}',
    '{"value":{"n":"x"}}',
    '{"value":null}',
  ]
  const { code, error } = await run('produce t --json --value-schema /v.avsc', lines.join('\n'))
  expect([code, error]).toEqual([
    1,
    expect.stringMatching(/^samsa: line 3 was not sent.*\n3 records sent/),
  ])
  const values = (await records('t')).map(
    ({ value }) => value && Buffer.from(value).toString('hex'),
  )
  expect(values).toEqual(['000000000102', '000000000002', null])
})
