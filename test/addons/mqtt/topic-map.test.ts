import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { test } from 'vitest'
import { matchTopic } from '../../../src/addons/mqtt/protocol/topic-filter.ts'
import { TopicMap } from '../../../src/addons/mqtt/port/topic-map.ts'
import { sampleAt } from '../../support/sample-at.ts'

const levels = (...names) => fc.array(fc.constantFrom(...names), { minLength: 1, maxLength: 3 })

test.each(sampleAt([1], ['', 'x/x/x/x/x/x/x/']))(
  'finds what a scan finds below "%s", in order',
  async (prefix) => {
    const steps = fc.tuple(
      levels('a', 'b', ''),
      fc.boolean(),
      levels('a', 'b', '', '+'),
      fc.boolean(),
    )
    const property = fc.property(fc.array(steps, { minLength: 100 }), (all) => {
      const [map, model] = [new TopicMap(), new Map()]
      for (const [names, isDeleted, parts, isOpen] of all) {
        const topic = prefix + names.join('/')
        for (const one of [map, model]) {
          if (isDeleted) one.delete(topic)
          else one.set(topic, true)
        }
        const filter = `${prefix}${parts.join('/')}${isOpen ? '/#' : ''}`.split('/')
        const matches = (name) => map.get(name) && matchTopic(filter, name.split('/'))
        assert.deepEqual(
          [...map.candidates(filter)].filter(matches),
          [...model.keys()].filter(matches),
        )
      }
    })
    await fc.assert(property)
  },
)
