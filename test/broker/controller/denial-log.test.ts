// What the log says of rights that clients lacked, and how little of it a client can cause.
import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { Authorizer } from '../../../src/broker/controller/authorizer.ts'
import { DenialLog } from '../../../src/broker/controller/denial-log.ts'

function refusals() {
  const clock = new VirtualClock()
  const lines = []
  const log = new DenialLog(clock, (line) => lines.push(line))
  const authorizer = new Authorizer({
    superUsers: new Set(),
    allowsUnlisted: false,
    image: () => ({ offset: 1, acls: new Map() }),
    refused: (right) => log.refused(right),
  })
  const eve = authorizer.permissionsOf({ type: 'User', name: 'eve' }, '127.0.0.1')
  return { clock, lines, eve }
}

const EVE = 'Principal = User:eve is Denied operation ='

test('a refused right is a line in the words of Apache Kafka, once in a minute', () => {
  const { clock, lines, eve } = refusals()
  const line = `${EVE} WRITE from host = 127.0.0.1 on resource = Topic:LITERAL:orders`
  for (let i = 0; i < 3; i++) eve.may('WRITE', 'TOPIC', 'orders')
  expect(lines).toEqual([line])
  clock.advance(60_000)
  eve.may('WRITE', 'TOPIC', 'orders')
  eve.may('READ', 'GROUP', 'bills')
  expect(lines.slice(1)).toEqual([
    line,
    `${EVE} READ from host = 127.0.0.1 on resource = Group:LITERAL:bills`,
  ])
})

test('what only chooses what is shown is no refusal', () => {
  const { lines, eve } = refusals()
  expect(eve.has('DESCRIBE', 'TOPIC', 'orders')).toBe(false)
  expect(eve.mayAny('WRITE', 'TOPIC')).toBe(false)
  expect(lines).toEqual([])
})

test('a client that asks for ever other names fills neither log nor memory', () => {
  const { lines, eve } = refusals()
  for (let i = 0; i < 1000; i++) eve.may('READ', 'GROUP', `${i}-${'x'.repeat(30_000)}`)
  expect(lines).toHaveLength(100)
  expect(lines.at(-1)).toMatch(/x\.\.\. \(further denials are not logged for up to a minute\)$/)
  expect(lines.join('').length).toBeLessThan(50_000)
})
