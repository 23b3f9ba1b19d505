import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { controllerRequests, PAGE, servedRequests } from '../../e2e/real-clients/matrix/page.ts'

test('the compatibility page lists the served requests and their versions', () => {
  const head = '| API key | Request | Versions |\n| ---: | --- | --- |\n'
  const [, ...tables] = readFileSync(PAGE, 'utf8').split(head)
  const rows = tables.map((text) => text.split('\n\n')[0].split('\n'))
  expect(rows).toEqual([servedRequests(), controllerRequests()])
})
