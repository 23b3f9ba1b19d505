// Other tools' spellings of `samsa groups`.
import { type Alias, type Aliases, CONNECTION_ALIASES } from '../shared/alias.ts'

const NOUN = 'group|groups|consumer-group|consumer-groups'
const actions = ['reset']

/** Apache Kafka's script and kafkactl need the topics, and change nothing without --execute. */
const PREVIEW: Omit<Alias, 'typed'> = {
  means: 'reset',
  defaults: [{ adds: '--dry-run' }],
  needs: ['--topic', '-t', '--all-topics'],
}

export const GROUPS_ALIASES: Aliases = {
  tool: 'consumer-groups',
  commands: [
    { typed: 'group|consumer-group|consumer-groups', means: '' },
    { typed: `${NOUN} ls`, means: 'list' },
    { typed: 'get|list|ls groups|consumer-groups|cg', means: 'list' },
    { typed: 'describe group|consumer-group|cg', means: 'describe' },
    { typed: 'group|groups seek', means: 'reset' },
    { typed: 'reset offset|consumer-group-offset|cgo', ...PREVIEW },
    { typed: 'delete group|consumer-group', means: 'delete' },
    { typed: 'group|groups rm', means: 'delete' },
    { typed: 'lag', advice: "The lag of each group is in the output of the command 'groups'." },
    {
      typed: 'group|groups|delete offset-delete|offset|consumer-group-offset|cgo',
      advice: "Use 'samsa kafka consumer-groups' with --delete-offsets.",
    },
  ],
  options: [
    ...['list', 'describe', 'delete'].map((action) => ({ typed: `--${action}`, means: action })),
    { typed: '--reset-offsets', ...PREVIEW },
    { typed: '-g|--group TEXT', means: 'TEXT' },
    { typed: '-o|--output|--format json', means: '--json' },
    { typed: '--members|--offsets|--state|--print-summary|-s', means: '', actions: ['describe'] },
    { typed: '-e|--execute', means: '', cancels: '--dry-run', actions },
    { typed: '-t|--topics NAME', means: '--topic NAME', actions },
    { typed: '--all-topics|--allow-new-topics', means: '', actions },
    { typed: '--oldest', means: '--to-earliest', actions },
    { typed: '--newest', means: '--to-latest', actions },
    { typed: '--to start', means: '--to-earliest', actions },
    { typed: '--to end', means: '--to-latest', actions },
    { typed: '--to MS', means: '--to-time MS', actions },
    { typed: '--to SECONDS', means: '--to-time SECONDS', actions },
    { typed: '--to-datetime TEXT', means: '--to-time TEXT', actions },
    { typed: '--offset N', means: '--to-offset N', actions },
    {
      typed: '--to|--by-duration',
      advice: 'Pass --to-earliest, --to-latest, --to-offset N, --to-time TIME or --shift-by N.',
    },
    { typed: '-p|--partition', advice: 'Select partitions as in --topic orders:0,1.', actions },
    { typed: '--topics', advice: 'Repeat --topic for each topic.', actions },
    ...CONNECTION_ALIASES,
  ],
}
