// The schemas and records that a release wrote (see write-schemas.py) load with the same ids.
import { describe, expect, test } from 'vitest'
import { onKafka } from '../addons/registry/harness.ts'
import { proxied } from '../addons/rest-proxy/harness.ts'
import { DATA } from '../support/broker-harness.ts'
import { copyInto } from './contents.ts'
import { notesOf, recordedPath, releasesWith } from './recorded.ts'

describe.each(releasesWith('schemas'))('%s', (commit) => {
  const { writtenAt, registered, responses, records } = notesOf(commit, 'schemas')

  async function opened() {
    const kafka = await onKafka([], {
      epoch: writtenAt,
      prepare: (files) => copyInto(files, recordedPath(commit, 'schemas/node1'), DATA),
    })
    return { ...kafka, ...(await kafka.start()) }
  }

  test('the registry has the same schemas, ids, configuration and soft deletes', async () => {
    const { sendRequest: ask, lines } = await opened()
    for (const [target, response] of Object.entries(responses)) {
      expect({ target, response: await ask(`GET ${target}`) }).toMatchObject({ target, response })
    }
    expect(lines.filter((line) => /WARN|ERROR/.test(line))).toEqual([])
  })

  test('every schema is found by the request that registered it, and keeps its id', async () => {
    const { sendRequest: ask, register } = await opened()
    for (const { subject, query, request, id, version } of registered) {
      const found = await ask(`POST /subjects/${subject}${query || '?deleted=true'}`, request)
      expect({ subject, found }).toMatchObject({ subject, found: { id, version } })
      expect([subject, await register(subject, request, query)]).toEqual([subject, id])
      // The stored text is parsed for this comparison.
      const stored = { ...request, schema: found.schema }
      const verdict = await ask(
        `POST /compatibility/subjects/${subject}/versions/${subject === 'retired' ? 'latest' : version}`,
        stored,
      )
      expect([subject, verdict]).toEqual([subject, { is_compatible: true }])
    }
    const highest = Math.max(...registered.map(({ id }) => id))
    expect(await register('new', { schema: '"double"' })).toBe(highest + 1)
  })

  test.each([
    ['orders', 'avro'],
    ['payments', 'protobuf'],
    ['maps', 'protobuf'],
    ['people', 'jsonschema'],
  ])('the record in %s is read as it was sent', async (topic, format) => {
    const { sendRequest: ask, instance } = await proxied({ running: (await opened()).broker })
    const url = await instance({ format }, topic)
    const [record] = await ask(`GET ${url}/records?timeout=10000`)
    // The proxy responds in Protobuf's JSON form, and the record was sent with the declared names.
    const { first_name: firstName, sum } = records.payments
    const payment = { firstName, sum: { cents: `${sum.cents}` } }
    expect(record.value).toEqual(topic === 'payments' ? payment : records[topic])
  })
})
