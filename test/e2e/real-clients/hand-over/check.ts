// Moves clusters from Samsa to Apache Kafka and back with `samsa cluster hand-over`, under client
// load. `--scenario=NAME,...` selects scenarios. `--minutes=M` sets how long the mixed cluster of
// the `together` scenario runs (default: 10).
import type { Check, Trial } from '../trial.ts'
import { aloneOnFullDisk, mishaps, thereAndBack, together } from './in-place.ts'
import { toNewNodes } from './new-nodes.ts'
import { interrupted, secureSingleBroker } from './safeguards.ts'

const SCENARIOS: Readonly<Record<string, (trial: Trial) => Promise<void>>> = {
  'in-place': (trial) => thereAndBack(trial, {}),
  'in-place-secure': (trial) => thereAndBack(trial, { isSecure: true }),
  'in-place-4.3': (trial) => thereAndBack(trial, { release: '4.3.1' }),
  'in-place-4.0': (trial) => thereAndBack(trial, { release: '4.0.1' }),
  'new-nodes': (trial) => toNewNodes(trial, {}),
  'new-nodes-secure': (trial) => toNewNodes(trial, { isSecure: true }),
  'new-nodes-4.3': (trial) => toNewNodes(trial, { release: '4.3.1' }),
  'new-nodes-4.0': (trial) => toNewNodes(trial, { release: '4.0.1' }),
  together,
  mishaps,
  alone: aloneOnFullDisk,
  'alone-secure': secureSingleBroker,
  interrupted,
}

export const handOver: Check = {
  name: 'hand-over',
  about: 'clusters go to Apache Kafka and back under load, in place and to new nodes',
  async run(trial) {
    for (const name of trial.settings.get('scenario')?.split(',') ?? Object.keys(SCENARIOS)) {
      const play = SCENARIOS[name]
      if (play === undefined)
        throw new Error(`the scenarios are ${Object.keys(SCENARIOS).join(', ')}`)
      await trial.part(name, play)
    }
  },
}
