// Docker's and rpk's spellings of `samsa cluster`.
import { type Aliases, TO_LIST_BROKERS, WITHOUT_VALUE } from '../shared/alias.ts'

export const CLUSTER_ALIASES: Aliases = {
  commands: [
    { typed: 'cluster up', means: 'start' },
    { typed: 'cluster down', means: 'stop' },
    { typed: 'cluster ps', means: 'status' },
    {
      typed: 'cluster info|metadata|health',
      advice: `${TO_LIST_BROKERS} For this project's broker, use 'samsa status'.`,
    },
    { typed: 'cluster config', advice: "Use 'samsa config', or 'samsa kafka configs'." },
  ],
  options: [
    { typed: '--brokers N', means: '--nodes N' },
    { typed: `-d|--detach ${WITHOUT_VALUE}`, advice: 'A cluster runs only in the foreground.' },
  ],
}
