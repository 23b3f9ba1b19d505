// Other tools' spellings of `samsa consume`.
import { type Aliases, CONNECTION_ALIASES, type Default, WITHOUT_VALUE } from '../shared/alias.ts'

const STARTS = ['--from-beginning', '--offset', '--last', '--since']
const LAYOUTS = ['--json', '--format', '--key-separator']
const FROM_BEGINNING: Default = { adds: '--from-beginning', unless: STARTS }
const FOLLOWING = { defaults: [{ adds: '--follow' }] }
/** Outside a group, kcat starts at the oldest record and waits for new ones. */
const AS_KCAT = {
  defaults: [{ adds: '--from-beginning --follow', unless: [...STARTS, '--group'] }],
}
const RPK = ['topic consume', 'topics consume']
const OFFSET = '-o|--offset'
const FORMATTER = '--property|--formatter-property'

/** rpk has other placeholders than kcat for the value, its length and the timestamp. */
const OF_RPK: Readonly<Record<string, string>> = { '%v': '%s', '%V': '%S', '%d': '%T' }

export const CONSUME_ALIASES: Aliases = {
  tool: 'console-consumer',
  placeholders: {
    KCAT_LAYOUT: { pattern: /(?=.*%)(?:[^%]|%[sSRktpoKTh%](?!\{))*/ },
    RPK_LAYOUT: {
      pattern: /(?=.*%[vVd])(?:[^%]|%[vVdktpoK%](?!\{))*/,
      convert: (layout) => layout.replaceAll(/%./g, (found) => OF_RPK[found] ?? found),
    },
    LAYOUT: { pattern: /.*%.*/ },
    DURATION: { pattern: /(?:\d+[smh])+/ },
  },
  commands: [
    {
      typed: 'topic|topics consume',
      means: '',
      defaults: [FROM_BEGINNING, ...FOLLOWING.defaults, { adds: '--json', unless: LAYOUTS }],
    },
    { typed: '-C|-G', means: '' },
    { typed: 'tail|read|subscribe|consumer', advice: "Use 'samsa consume'." },
  ],
  options: [
    { typed: '-C', means: '', ...AS_KCAT },
    { typed: '--topic NAME', means: 'NAME' },
    { typed: '-t NAME', means: 'NAME', ...AS_KCAT },
    { typed: '--include|--whitelist TEXT', means: 'TEXT --regex' },
    { typed: '-p|--partitions N', means: '--partition N' },
    { typed: '-G TEXT', means: '--group TEXT', cancels: '--from-beginning' },
    { typed: '-e|--exit', means: '', defaults: [FROM_BEGINNING], cancels: '--follow' },
    { typed: `-b ${WITHOUT_VALUE}`, means: '--from-beginning', ...FOLLOWING },
    { typed: `${OFFSET} beginning|start|oldest|earliest`, means: '--from-beginning', ...FOLLOWING },
    { typed: `${OFFSET} end|newest|latest`, means: '--last 0', ...FOLLOWING },
    { typed: `${OFFSET} :end`, means: '--from-beginning', cancels: '--follow' },
    { typed: `${OFFSET} N:end`, means: '--offset N', cancels: '--follow' },
    { typed: `${OFFSET} -N`, means: '--last N', ...FOLLOWING },
    { typed: `${OFFSET} @MS|s@MS`, means: '--since MS', ...FOLLOWING },
    { typed: `${OFFSET} @SECONDS`, means: '--since SECONDS', ...FOLLOWING },
    { typed: `${OFFSET} @-DURATION`, means: '--since DURATION', ...FOLLOWING },
    { typed: '-o N', means: '--offset N', ...FOLLOWING },
    { typed: '--from-timestamp TEXT', means: '--since TEXT', ...FOLLOWING },
    { typed: '--max-messages|--num N', means: '--max N' },
    { typed: '-c N', means: '--max N', ...AS_KCAT },
    { typed: '-o|--output|--format json', means: '--json' },
    { typed: '-f json', means: '--json', beside: RPK },
    { typed: '-J', means: '--json', ...AS_KCAT },
    { typed: '-f|--format RPK_LAYOUT', means: '--format RPK_LAYOUT' },
    { typed: '-f KCAT_LAYOUT', means: '--format KCAT_LAYOUT', ...AS_KCAT },
    { typed: '-K SEPARATOR', means: '--key-separator SEPARATOR', ...AS_KCAT },
    {
      typed: '--print-keys',
      means: '',
      defaults: [{ adds: '--key-separator #', unless: LAYOUTS }],
    },
    {
      typed: `-k ${WITHOUT_VALUE}`,
      means: '',
      defaults: [{ adds: '--key-separator #', unless: LAYOUTS }],
    },
    {
      typed: '-s|--separator SEPARATOR',
      means: '--key-separator SEPARATOR',
      beside: ['--print-keys', '-k'],
    },
    {
      typed: `${FORMATTER} print.key=true`,
      means: '',
      defaults: [{ adds: '--key-separator tab', unless: LAYOUTS }],
    },
    {
      typed: `${FORMATTER} key.separator=SEPARATOR`,
      means: '--key-separator SEPARATOR',
      needs: ['print.key=true'],
    },
    { typed: '--read-committed', means: '--committed' },
    { typed: '-i|--isolation-level read_committed|ReadCommitted', means: '--committed' },
    { typed: '-i|--isolation-level read_uncommitted|ReadUncommitted', means: '--no-committed' },
    { typed: '-X isolation.level=read_committed', means: '--committed' },
    { typed: '-X isolation.level=read_uncommitted', means: '--no-committed' },
    { typed: '-u', means: '' },
    {
      typed: '-f LAYOUT',
      advice: 'Pass --format with the placeholders of kcat, such as %k and %s.',
    },
    { typed: '-o', advice: 'Start with --from-beginning, --offset N, --last N or --since TIME.' },
    { typed: '--tail', advice: 'Pass --last N for the last N records of each partition.' },
    { typed: '-p|--partitions', advice: 'Pass one partition to --partition.' },
    {
      typed: '--timeout-ms|--timeout',
      advice: 'With --from-beginning or --last N, the command exits at the end of the topic.',
    },
    {
      typed: `${FORMATTER}|-O|-t|--print-headers|--print-timestamps|--print-partitions|--print-all`,
      advice: 'Pass --json for all fields of a record, or --format for some.',
    },
    { typed: '-s|--use-schema-registry', advice: 'To decode records, pass --schema-registry URL.' },
    { typed: '--filter-key|--filter-value|--to-timestamp', advice: 'Search with --filter.' },
    ...CONNECTION_ALIASES,
  ],
}
