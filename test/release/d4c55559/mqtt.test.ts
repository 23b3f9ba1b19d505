// Opens the MQTT sessions that this release wrote. test/release/write-mqtt.ts lists what was sent.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { start } from '../../addons/mqtt/own-port.ts'
import { DATA } from '../../support/broker-harness.ts'
import { copyInto } from '../contents.ts'

const here = import.meta.dirname
const { writtenAt, routes } = JSON.parse(readFileSync(path.join(here, 'mqtt.json'), 'utf8'))

test.each([0, 1])(
  'sessions resume at their saved positions after %i restarts',
  async (restarts) => {
    const { device, pass, said, restart, port } = await start(routes, undefined, undefined, {
      epoch: writtenAt,
      prepare: (files) => copyInto(files, path.join(here, 'mqtt', 'node1'), DATA),
    })
    await pass(2000)
    if (restarts > 0) await restart(port)
    const old = await device().connect('old', { clean: false })
    const worker = await device().connect('worker', { clean: false })
    await pass(2000)
    expect(old.messages.toSorted()).toEqual(['a/1 one', 'a/2 two', 'd/old/cmd open'])
    expect(worker.messages).toEqual(['jobs/1 first', 'jobs/2 second'])
    expect(said.filter((line) => line !== 'MQTT messages')).toEqual([])
  },
)
