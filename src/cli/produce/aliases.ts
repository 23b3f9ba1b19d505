// Other tools' spellings of `samsa produce`.
import { type Aliases, CONNECTION_ALIASES } from '../shared/alias.ts'

const READER = '--property|--reader-property'

export const PRODUCE_ALIASES: Aliases = {
  tool: 'console-producer',
  placeholders: {
    /** A separator that starts with a letter or a digit is probably meant as the key. */
    WORD: { pattern: /(?!tab$)[\p{L}\p{N}].*/u },
    HEADER: { pattern: /[^=]*/ },
    /** In a layout of rpk, % starts a placeholder, and { its modifiers. */
    DELIMITER: { pattern: /\\t|[^%{\\]+/ },
  },
  commands: [
    { typed: 'topic|topics produce', means: '' },
    {
      typed: '-P',
      means: '',
      defaults: [{ adds: '--partitioner crc32', unless: ['--partitioner'] }],
    },
    { typed: 'send|publish|write|producer', advice: "Use 'samsa produce'." },
  ],
  options: [
    { typed: '-P|-v', means: '', beside: ['-P'] },
    { typed: '-t|--topic NAME', means: 'NAME' },
    { typed: '-p N', means: '--partition N' },
    { typed: '-v|--value TEXT', means: '< TEXT' },
    {
      typed: '-k TEXT',
      means: '--key TEXT',
      beside: ['topic produce', 'topics produce', '-P', '-v', '--value'],
    },
    { typed: '-K|-S SEPARATOR', means: '--key-separator SEPARATOR' },
    { typed: '-f|--format %kDELIMITER%v\\n', means: '--key-separator DELIMITER' },
    { typed: '-f|--format %v\\n', means: '' },
    {
      typed: `${READER} parse.key=true`,
      means: '',
      defaults: [{ adds: '--key-separator tab', unless: ['--key-separator'] }],
    },
    {
      typed: `${READER} key.separator=SEPARATOR`,
      means: '--key-separator SEPARATOR',
      needs: ['parse.key=true'],
    },
    { typed: '-H|--header NAME:HEADER', means: '--header NAME=HEADER' },
    { typed: '-z|--compression-codec NAME', means: '--compression NAME' },
    { typed: '--request-required-acks NAME', means: '--acks NAME' },
    { typed: '-X|--producer-property|--command-property acks=NAME', means: '--acks NAME' },
    {
      typed: '-k WORD',
      advice:
        'Pass --key to give every record this key, or --key-separator to split each line at this ' +
        'text (tab stands for a tab).',
    },
    { typed: '-K', advice: 'To split each line into key and value, pass --key-separator.' },
    { typed: '-l|-f|--file', advice: 'Redirect standard input from the file, with <.' },
    { typed: '-v|--value|-m|--message', advice: 'Write the records to standard input.' },
    {
      typed: '-Z|--tombstone|--null-value',
      advice: 'For a tombstone, pass --json and send a line such as {"key":"a","value":null}.',
    },
    { typed: '-c|-n|--count', advice: 'To generate records from a schema, pass --generate N.' },
    { typed: '-D|-L|--input-format', advice: 'Select the format of the input with --format.' },
    ...CONNECTION_ALIASES,
  ],
}
