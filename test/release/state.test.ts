// An application continues from its state directory, without restoring its stores. write-streams.ts
// lists the records that it had processed.
import * as streams from 'samsa/streams'
import { expect, test } from 'vitest'
import { sampledTest } from '../support/full-test.ts'
import { notesOf, releasesWith, scratchCopy } from './recorded.ts'
import { openStreamsData } from './resume-streams.ts'
import { topologyOf } from './shop-application.ts'

const WITHOUT_JOIN_SIDE = ['aa8a4389', '57bc89de', '3bb4d580', '6cc728f5']

sampledTest(6).each(releasesWith('state'))(
  'stores are read from their .run files, and joins and subscriptions continue (%s)',
  async (commit) => {
    const { start } = notesOf(commit, 'changelogs')
    const { resume, produce, read, warnings } = await openStreamsData(commit, 'changelogs')
    const options = { applicationId: 'shop', stateDir: scratchCopy(commit, 'state') }
    const application = await resume(topologyOf(streams), options)
    expect(warnings.filter((message) => /\bstore\b/.test(message))).toEqual([])

    const { string, long } = streams.Serdes
    const name = (number: number) => `KSTREAM-AGGREGATE-STATE-STORE-00000000${number}`
    expect(application.getKeyValueStore(name(24), string, long).get('ann')).toBe(2)
    expect(application.getWindowStore(name(29), string, long).fetch('ann', start)).toBe(2)
    expect([...application.getSessionStore(name(36), string, long).fetch('ann')]).toEqual([
      [{ key: 'ann', window: { start: start + 1, end: start + 2 } }, 2],
    ])

    await produce('payments', [{ key: 'paid', value: 'card', timestamp: String(start + 3) }])
    expect(await read('out', 6, 1)).toEqual(['"paid" "book/card"'])
    expect(warnings).toEqual([])
    await produce('customers', [{ key: 'b', value: 'Bob' }])
    expect(await read('out', 7, 1)).toEqual(['"2" "b2/Bob"'])
  },
)

test.each(releasesWith('state').filter((commit) => !WITHOUT_JOIN_SIDE.includes(commit)))(
  'the stored side reveals that the inputs of the join were swapped (%s)',
  async (commit) => {
    const swapped = { shipments: 'payments', payments: 'shipments' }
    class SwappingBuilder extends streams.StreamsBuilder {
      override stream<K, V>(topic, options: streams.Consumed<K, V>) {
        return super.stream(swapped[topic] ?? topic, options)
      }
    }
    const topology = topologyOf({ ...streams, StreamsBuilder: SwappingBuilder } as typeof streams)
    const { resume } = await openStreamsData(commit, 'changelogs')
    await expect(resume(topology, { applicationId: 'shop' })).rejects.toThrow(
      /shipments.*right side/,
    )
  },
)
