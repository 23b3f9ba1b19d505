// The Overview page: throughput, lag and problems, with links to their pages.
import assert from 'node:assert/strict'
import { Kafka, logLevel } from 'kafkajs'
import { until } from '../../support/until.ts'
import { type Check, commit, create, numbered, send, WAIT_MS } from './scene.ts'
import { Visitor } from './visitor.ts'

export const OVERVIEW_CHECKS: Readonly<Record<string, Check>> = {
  'overview: shows throughput and lag, and the start page is still Topics': async (
    visitor,
    { kafka },
  ) => {
    const { page } = visitor
    await page.getByRole('heading', { name: 'Topics' }).waitFor()
    await create(kafka, 'busy', 1)
    await send(kafka, 'busy', numbered(1, 5000))
    // A new Apache Kafka rejects commits until its group coordinator has loaded.
    await until('a commit', WAIT_MS, () =>
      commit(kafka, 'far-behind', 'busy', { 0: 1 }).then(
        () => true,
        () => false,
      ),
    )
    await page.getByRole('link', { name: 'Overview' }).click()
    const row = page.getByRole('row', { name: /far-behind/ })
    assert.match((await row.textContent())!, /Empty4,999$/)
    const busy = page
      .getByRole('region', { name: 'Throughput' })
      .getByRole('link', { name: 'busy' })
    await until('a rate', WAIT_MS, async () => {
      await send(kafka, 'busy', numbered(1, 10))
      return busy.isVisible()
    })
    await row.getByRole('link').click()
    await page.getByRole('heading', { name: 'Groups / far-behind' }).waitFor()
  },

  'overview: a client error links to the Clients page': async (_, scene) => {
    const own = await scene.start?.()
    if (own === undefined) return
    try {
      const visitor = await Visitor.arrive(scene.browser, own.url)
      await visitor.open('/overview')
      await visitor.page.getByText('No problems found.').waitFor()
      const clientId = '<img src=x onerror=alert(1)>'
      const kafka = new Kafka({ clientId, brokers: [own.bootstrap], logLevel: logLevel.NOTHING })
      const admin = kafka.admin({ retry: { retries: 0 } })
      await admin.connect()
      await assert.rejects(admin.createTopics({ topics: [{ topic: 'x', replicationFactor: 3 }] }))
      await admin.disconnect()
      await visitor.page.getByText(clientId).waitFor()
      await visitor.page.getByRole('link', { name: 'INVALID_REPLICATION_FACTOR' }).click()
      await visitor.page.getByRole('heading', { name: 'Client errors' }).waitFor()
      assert.deepEqual(visitor.problems, [])
      await visitor.leave()
    } finally {
      await own.stop()
    }
  },
}
