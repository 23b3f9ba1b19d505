// Other tools' spellings of `samsa topics`.
import { type Aliases, CONNECTION_ALIASES } from '../shared/alias.ts'

const TO_EMPTY =
  "To delete all records, use 'samsa topics empty NAME', and to delete some, " +
  "'samsa kafka delete-records'."
const CHANGING = ['create', 'alter']

export const TOPICS_ALIASES: Aliases = {
  tool: 'topics',
  commands: [
    { typed: 'topic', means: '' },
    { typed: 'ls|list', means: 'list' },
    { typed: 'topic|topics ls', means: 'list' },
    { typed: 'get|list|ls topics|topic', means: 'list' },
    { typed: 'create topic', means: 'create' },
    { typed: 'describe topic', means: 'describe' },
    { typed: 'topic|topics inspect', means: 'describe' },
    { typed: '-L', means: 'describe' },
    { typed: 'alter|edit topic', means: 'alter' },
    { typed: 'topic|topics alter-config', means: 'alter' },
    { typed: 'delete topic', means: 'delete' },
    { typed: 'topic|topics rm', means: 'delete' },
    {
      typed: 'topic|topics add-partitions',
      advice: 'Use the action alter, with the new total in --partitions.',
    },
    { typed: 'topic|topics trim|trim-prefix|purge|truncate|clear', advice: TO_EMPTY },
    { typed: 'delete records', advice: "Use 'samsa kafka delete-records'." },
  ],
  options: [
    ...['list', 'create', 'describe', 'alter', 'delete'].map((action) => {
      return { typed: `--${action}`, means: action }
    }),
    { typed: '-t|--topic NAME', means: 'NAME' },
    { typed: '-p N', means: '--partitions N', actions: CHANGING },
    { typed: '-r|--replicas N', means: '--replication-factor N', actions: CHANGING },
    { typed: '-c|--topic-config PAIR', means: '--config PAIR', actions: CHANGING },
    { typed: '--compact', means: '--config cleanup.policy=compact', actions: ['create'] },
    { typed: '-s|--set PAIR', means: '--config PAIR', actions: ['alter'] },
    { typed: '-d|--delete NAME', means: '--delete-config NAME', actions: ['alter'] },
    { typed: '-i', means: '--internal', actions: ['list'] },
    { typed: '--exclude-internal', means: '', actions: ['list'] },
    { typed: '-L|-p|-s|--print-partitions|--print-summary', means: '', actions: ['describe'] },
    { typed: '-a|-c|--print-all|--print-configs', means: '', actions: ['describe'] },
    { typed: '-d|--detailed', advice: 'Use the action describe.', actions: ['list'] },
    {
      typed: '-r|--regex',
      advice: "For a pattern, use 'samsa kafka topics' with --topic.",
      actions: ['list', 'describe', 'delete'],
    },
    { typed: '-o|--output|--format|--json|-J', advice: 'This command prints only text.' },
    { typed: '-y|--yes', means: '' },
    { typed: '-f|--force', advice: 'This command never asks for confirmation.' },
    ...CONNECTION_ALIASES,
  ],
}
