// cluster-settings/ holds what `samsa cluster start --nodes 2 --port 21000 --set ...` of this release
// wrote, with its directory replaced by /cluster.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { settingsIn } from '../../../src/cli/cluster/hand-over/apache-settings.ts'
import { readPlan, settingsOf } from '../../../src/cli/cluster/plan.ts'
import { fakeContext } from '../../cli/fake-context.ts'

const released = (name) =>
  readFileSync(new URL(`cluster-settings/${name}`, import.meta.url), 'utf8')

test.each([1, 2])('the cluster.json of the release gives node %i the same settings', (id) => {
  const { fs, addFile } = fakeContext()
  addFile('/cluster/cluster.json', released('cluster.json'))
  const expected = settingsIn(released(`node${id}.properties`))
  expected.set('log.dirs', path.resolve(`/cluster/node${id}`))
  expect(settingsIn(settingsOf(readPlan(fs, '/cluster')!, '/cluster', id))).toEqual(expected)
})
