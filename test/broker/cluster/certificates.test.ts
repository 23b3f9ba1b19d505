// Tests rotating certificates and CAs in a running cluster.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { errors } from '../../../protocol/errors.ts'
import { clientPort, controllerPort } from '../../../src/simulation/cluster.ts'
import { issue } from '../../support/test-ca.ts'
import { batchOf } from '../../support/batches.ts'
import { produceDraft, produced } from '../../support/requests.ts'
import { TlsCluster } from '../../support/tls-cluster.ts'
import { fullTest } from '../../support/full-test.ts'

const IDS = [1, 2, 3]
const [OLD, NEW] = ['old authority', 'new authority'].map((name) => issue(name))
const [old, next] = [OLD, NEW].map((by) => [0, ...IDS].map((id) => issue(`node ${id}`, { by })))
const oldFiles = (id) => ({ '/own.pem': old[id].store, '/trust.pem': OLD.certificate })
const BOTH = OLD.certificate + NEW.certificate

/**
 * Writes to one partition led by each node, and checks that all three replicas have the record when
 * it is acknowledged.
 */
async function writeEverywhere(bench, value) {
  await bench.until(() => bench.partitions().every(({ isr }) => isr.length === 3), 10_000)
  await bench.pass(100)
  for (const { index, leader } of bench.partitions()) {
    const draft = produceDraft('t', batchOf([value]), { partition: index, acks: -1 })
    const sent = bench.link(leader).send(Produce, 9, draft)
    await bench.until(() => sent.response !== undefined)
    expect(produced(sent.response).errorCode).toBe(errors.NONE)
    for (const id of IDS) expect(bench.valuesOnDisk(id, `t-${index}`).at(-1)).toBe(value)
  }
}

const WAYS = {
  async 'a file'(bench, id, store, text) {
    bench.put(id, { [store === 'keystore' ? '/own.pem' : '/trust.pem']: text })
    if (id === 3) await bench.pass(2100)
  },
  async AlterConfigs(bench, id, store, text) {
    const path = `/${store}-${bench.clock.monotonic()}.pem`
    bench.put(id, { [path]: text })
    const values = {
      [`listener.name.plaintext.ssl.${store}.location`]: path,
      [`listener.name.controller.ssl.${store}.location`]: path,
    }
    expect(await bench.alter(id, values)).toEqual({ errorCode: errors.NONE, errorMessage: null })
  },
}

fullTest.each(Object.entries(WAYS))('three nodes switch to a new CA by %s', async (_, change) => {
  const bench = new TlsCluster(oldFiles)
  for (const id of IDS) await bench.running(id)
  await bench.createTopic('t', [1, 2, 3], [2, 3, 1], [3, 1, 2])
  const steps = [
    ['truststore', () => BOTH],
    ['keystore', (id) => next[id].store],
    ['truststore', () => NEW.certificate],
  ] as const
  for (const [i, [store, textOf]] of steps.entries()) {
    for (const id of IDS) {
      await change(bench, id, store, textOf(id))
      await writeEverywhere(bench, `step ${i} on node ${id}`)
    }
    await bench.restart(IDS[i])
    await writeEverywhere(bench, `behind step ${i}`)
  }
  // After a full restart, nodes must load their certificates before they have a quorum.
  for (const id of IDS) await bench.kill(id)
  for (const id of IDS) bench.boot(id)
  for (const id of IDS) await bench.running(id)
  await writeEverywhere(bench, 'behind the end of all')
  for (const id of IDS) {
    expect(bench.shown(clientPort(id))).toBe(next[id].certificate)
    expect(bench.shown(controllerPort(id))).toBe(next[id].certificate)
  }
  expect(
    bench.lines.filter((line) => /cannot connect to the node|keeps the current/.test(line)),
  ).toEqual([])
})

test('a controller-only node accepts a new certificate and keeps it', async () => {
  const roles = [
    'process.roles=controller',
    `listeners=CONTROLLER://127.0.0.1:${controllerPort(1)}`,
  ]
  const bench = new TlsCluster(oldFiles, {
    nodes: 2,
    voters: 1,
    setOf: (id) => (id === 1 ? roles : []),
  })
  await bench.running(2)
  const renewed = issue('node 1', { by: OLD })
  bench.put(1, { '/renewed.pem': renewed.store })
  const link = bench.controllerLink(1)
  const alter = (path) =>
    bench.alter(1, { 'listener.name.controller.ssl.keystore.location': path }, { link })
  expect((await alter('/renewed.pem')).errorCode).toBe(errors.NONE)
  expect(bench.shown(controllerPort(1))).toBe(renewed.certificate)
  expect((await alter('/none.pem')).errorCode).toBe(errors.INVALID_REQUEST)
  bench.disk(1).unlink('/own.pem')
  await bench.restart(1)
  expect(bench.shown(controllerPort(1))).toBe(renewed.certificate)
})

test('a broker needs no key store if the controllers require no client certificate', async () => {
  const bench = new TlsCluster(oldFiles, {
    nodes: 2,
    voters: 1,
    stores: ['ssl.truststore.location=/trust.pem'],
    set: [
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL',
      'ssl.client.auth=none',
    ],
    setOf: (id) => (id === 1 ? ['ssl.keystore.location=/own.pem'] : []),
  })
  await bench.running(2)
  expect(bench.metadata.brokers.get(2).fenced).toBe(false)
})

fullTest('a node logs a TLS failure once and joins after its files are fixed', async () => {
  const bench = new TlsCluster(
    (id) =>
      id === 1 ? oldFiles(id) : { '/own.pem': next[id].store, '/trust.pem': NEW.certificate },
    { nodes: 2, voters: 1 },
  )
  const said = () =>
    bench.lines.flatMap((line) => /^2 .*cannot connect to the node at (.*)/.exec(line)?.[1] ?? [])
  await bench.pass(10_000)
  const node = '127.0.0.1:9501 (CONTROLLER, SSL)'
  const untrusted = `${node}: unable to verify the first certificate (UNABLE_TO_VERIFY_LEAF_SIGNATURE). Check that ssl.truststore.location has its CA`
  expect(said()).toEqual([untrusted])
  bench.put(2, { '/trust.pem': BOTH })
  await bench.pass(10_000)
  expect(said()).toEqual([
    untrusted,
    expect.stringContaining(`${node}: the remote node closed the connection`),
  ])
  bench.put(1, { '/trust.pem': BOTH })
  await bench.running(2)
})

test('a new key store takes effect only after its CA is trusted', async () => {
  const bench = new TlsCluster(oldFiles, { nodes: 1 })
  await bench.running(1)
  bench.put(1, { '/own.pem': next[1].store })
  await bench.pass(10_000)
  expect(bench.shown(clientPort(1))).toBe(old[1].certificate)
  expect(bench.lines.filter((line) => line.includes('PLAINTEXT rejected the new'))).toEqual([
    expect.stringContaining(
      'the truststore does not contain the CA certificate for the certificate of CN=node 1',
    ),
  ])
  bench.put(1, { '/trust.pem': NEW.certificate })
  await bench.pass(2100)
  expect(bench.shown(clientPort(1))).toBe(next[1].certificate)
})
