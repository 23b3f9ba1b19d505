// The operands, options and examples of `samsa start`.
import type { CommandDeclaration } from '../shared/arguments.ts'
import { START_OPTIONS } from '../shared/start-options.ts'
import { START_ALIASES } from './aliases.ts'

export const startDeclaration = {
  name: 'start',
  summary:
    'Start a broker. It runs in the foreground until Ctrl-C, unless you pass --detach. Options that ' +
    "are not given come from the project's samsa.yaml, unless you pass --data-dir or a " +
    'properties file',
  operands: ['[server.properties]'],
  options: START_OPTIONS,
  examples: [
    'samsa start',
    'samsa start config/server.properties --port 19092',
    'samsa start --memory --set num.partitions=3',
    'samsa start --detach',
    'samsa start --topic orders:3 --topic payments',
    'samsa start --seed ./seed',
    'samsa start --secure',
    'samsa start --like 3.9',
    'samsa start --schema-registry-port 8081',
    "samsa start --mqtt-port 1883 --route 'vehicles/+/obd => obd key={1}'",
  ],
  aliases: START_ALIASES,
} as const satisfies CommandDeclaration
