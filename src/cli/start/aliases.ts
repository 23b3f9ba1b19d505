// Docker's and Apache Kafka's spellings of `samsa start`.
import { type Aliases, WITHOUT_VALUE } from '../shared/alias.ts'

export const START_ALIASES: Aliases = {
  commands: [
    { typed: 'up', means: '' },
    {
      typed: 'serve|server|kafka-server-start|kafka-server-start.sh',
      advice: "Use 'samsa start', which also takes a properties file.",
    },
  ],
  options: [
    { typed: '-d', means: '--detach', beside: ['up'] },
    { typed: `-d ${WITHOUT_VALUE}`, means: '--detach' },
    { typed: '-p N:9092', means: '--port N' },
    // Apache Kafka's -daemon would be read as --data-dir aemon.
    { typed: '-d aemon', advice: 'To run in the background, pass --detach.' },
    { typed: '--daemon|--background', advice: 'To run in the background, pass --detach.' },
    { typed: '--rm', advice: 'To discard the data on exit, pass --memory.' },
    { typed: '-e|--env', advice: 'Set a configuration key with --set KEY=VALUE.' },
    { typed: '-v|--volume', advice: 'Choose the data directory with --data-dir DIR.' },
    { typed: '-n|--nodes|--brokers', advice: "For several brokers, run 'samsa cluster start'." },
  ],
}
