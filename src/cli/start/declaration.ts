// The operands, options and examples of `samsa start`.
import type { CommandDeclaration } from '../shared/arguments.ts'
import { START_OPTIONS } from '../../project/options.ts'
import { START_ALIASES } from './aliases.ts'

const { override, 'strict-config': strictConfig, like, ...others } = START_OPTIONS

export const startDeclaration = {
  name: 'start',
  summary:
    'Start a broker. It runs in the foreground until Ctrl-C, unless you pass --detach. Options that ' +
    "are not given come from the project's samsa.yaml, unless you pass --data-dir or a " +
    'properties file',
  operands: ['[server.properties]'],
  options: {
    ...others,
    port: { ...others.port, brief: 'Listen on port N, or a free one for 0 (default: 9092)' },
    'data-dir': { ...others['data-dir'], brief: 'Store the data in DIR (default: ./samsa-data)' },
    set: { ...others.set, brief: 'Set a configuration key (repeatable)' },
    like,
    override: { ...override, brief: 'Like --set, but only warn of an unknown key' },
    'strict-config': strictConfig,
  },
  examples: [
    'samsa start --detach --topic orders:3 --topic payments',
    'samsa start config/server.properties --port 19092',
    "samsa start --mqtt-port 1883 --route 'vehicles/+/obd => obd key={1}'",
  ],
  aliases: START_ALIASES,
} as const satisfies CommandDeclaration
