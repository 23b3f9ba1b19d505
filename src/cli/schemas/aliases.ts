// Other tools' spellings of `samsa schemas`.
import type { Aliases } from '../shared/alias.ts'

const RPK = 'registry|sr'
const WITH_VERSION = ['--schema-version', '--version']

export const SCHEMAS_ALIASES: Aliases = {
  placeholders: {
    /** rpk writes NAME:SUBJECT:VERSION, in which the name can be a URL. */
    RPK_REFERENCES: {
      pattern: /[^,=]+:[^,=:]+:\d+(?:,[^,=]+:[^,=:]+:\d+)*/,
      convert: (list) => list.replaceAll(/:([^,:]+:\d+)(?=,|$)/g, '=$1'),
    },
  },
  commands: [
    { typed: 'schema|subjects', means: '' },
    { typed: 'schemas|subjects ls', means: 'list' },
    { typed: `${RPK} subject list|ls`, means: 'list' },
    { typed: `${RPK} subject delete`, means: 'delete' },
    { typed: `${RPK} schema list|ls`, means: 'versions' },
    { typed: `${RPK} schema get`, means: 'show' },
    { typed: 'schema|schemas get|describe', means: 'show' },
    { typed: `${RPK} schema create`, means: 'register' },
    { typed: 'schema|schemas create', means: 'register' },
    { typed: `${RPK} schema check-compatibility`, means: 'check' },
    { typed: `${RPK} schema delete`, means: 'delete', needs: WITH_VERSION },
    { typed: `${RPK} compatibility-level get`, means: 'compatibility' },
    { typed: `${RPK} compatibility-level set`, means: 'compatibility', needs: ['--level'] },
    {
      typed: `${RPK} schema references`,
      advice: 'The Schemas page of the console lists the schemas that refer to a version.',
    },
    { typed: `${RPK} mode|context`, advice: 'Use the REST API of the registry.' },
    { typed: RPK, advice: "Use 'samsa schemas'." },
  ],
  options: [
    { typed: '--schema-version TEXT', means: '--version TEXT' },
    { typed: '--references RPK_REFERENCES', means: '--reference RPK_REFERENCES' },
    { typed: '--print-schema', means: '', actions: ['show'] },
    { typed: '--format json', means: '--json' },
    { typed: '--format text', means: '' },
    { typed: '-X registry.hosts=TEXT', means: '--schema-registry TEXT' },
    { typed: '--references', advice: 'Pass --reference NAME=SUBJECT:VERSION for each reference.' },
    { typed: '--format|-o|--output', advice: 'This command prints text, or JSON with --json.' },
    {
      typed: '--level',
      beside: ['registry compatibility-level get', 'sr compatibility-level get'],
      advice: "To set a level, use 'samsa schemas compatibility'.",
    },
    { typed: '--global', advice: "For the registry's default level, name no subject." },
    {
      typed: '--id',
      actions: ['show'],
      advice: "To find the subject and version of an ID, use 'samsa schemas versions'.",
    },
    {
      typed: '-X|--user|--password|-b|--bootstrap-server|--brokers|--command-config|--profile',
      advice: 'Name the registry with --schema-registry URL, which can contain USER:PASSWORD@.',
    },
  ],
}
