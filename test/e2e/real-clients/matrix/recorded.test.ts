// Any edit of a scenario outdates apache.json. `npm run interop -- matrix --write` records it again.
import { expect, test } from 'vitest'
import { skipWithout } from '../../../support/platform.ts'
import { applications } from './applications/index.ts'
import { clients } from './clients/index.ts'
import { madeFrom } from './matrix.ts'
import { readApacheRecord } from './outcome.ts'
import { isStale } from './play-applications.ts'

test("Apache Kafka's outcomes were recorded with the current scenarios", (context) => {
  skipWithout(context, 'POSIX paths')
  const record = readApacheRecord()
  const stale = [
    ...clients.filter((one) => record.clients[one.name]?.fingerprint !== madeFrom(one)),
    ...applications.filter((one) => isStale(one, record.applications[one.name])),
  ]
  expect(stale.map(({ name }) => name)).toEqual([])
})
