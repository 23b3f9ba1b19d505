import { expect, test } from 'vitest'
import { connectionLimits } from '../../src/config/connections.ts'
import { staticLayers } from '../../src/config/layers.ts'
import { loadConfig } from '../../src/config/load.ts'

function limits(set: readonly string[], changed: Record<string, string> = {}) {
  const layers = staticLayers(loadConfig({ set }))
  return connectionLimits({ ...layers, clusterOverrides: new Map(Object.entries(changed)) })
}

test('max.connections.per.ip.overrides accepts IPv4 and IPv6 addresses', () => {
  const { exceptions, defaultPerHost } = limits([
    'max.connections.per.ip=5',
    'max.connections.per.ip.overrides=10.0.0.1:7, ::1:9',
  ])
  expect(defaultPerHost).toBe(5)
  expect([...exceptions]).toEqual([
    ['10.0.0.1', 7],
    ['::1', 9],
  ])
})

test('rejects an override without a count', () => {
  expect(() => limits(['max.connections.per.ip.overrides=10.0.0.1'])).toThrow(
    "Invalid entry '10.0.0.1' in max.connections.per.ip.overrides: expected ADDRESS:COUNT.",
  )
})

test('a listener can have its own limit, which can be altered dynamically', () => {
  const set = ['listener.name.external.max.connections=4', 'listener.name.x.max.connections=0']
  expect([...limits(set).perListener]).toEqual([['EXTERNAL', 4]])
  const changed = { 'listener.name.external.max.connections': '6' }
  expect([...limits(set, changed).perListener]).toEqual([['EXTERNAL', 6]])
})

test('dynamic limits override static ones, except for a stored 0', () => {
  const set = ['max.connections=50', 'max.connections.per.ip=5']
  expect(limits(set, { 'max.connections.per.ip': '3' })).toMatchObject({
    total: 50,
    defaultPerHost: 3,
  })
  const none = { 'max.connections': '0', 'max.connections.per.ip': '0' }
  expect(limits(set, none)).toMatchObject({ total: 50, defaultPerHost: 5 })
})

test('a dynamic per-IP limit of 0 turns the overrides into an allow list', () => {
  const changed = { 'max.connections.per.ip': '0', 'max.connections.per.ip.overrides': '::1:5' }
  expect(limits([], changed).defaultPerHost).toBe(0)
})
