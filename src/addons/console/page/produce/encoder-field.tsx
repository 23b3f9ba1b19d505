// The field for choosing how a key or value is serialized. It also shows the schema that the text
// must match.
import type { Decoder, Encoder } from '../../contract.ts'
import { indentJson } from '../../../../../base/exact-json.ts'
import { callApi } from '../api-client.ts'
import { isSchemaFile, PLAIN_FORMATS } from '../records/decoder-dialog.tsx'
import { Failure } from '../components/dialog.tsx'
import { Choice } from '../components/fields.tsx'
import { usePolled } from '../hooks.ts'

interface EncoderProps {
  readonly part: 'Key' | 'Value'
  readonly encoder: Encoder
  /** The topic's decoder. If it uses a schema file, that file is offered as a format. */
  readonly decoder: Decoder | undefined
  readonly subjects: readonly string[]
  readonly set: (encoder: Encoder) => void
}

export function EncoderField({ part, encoder, decoder, subjects, set }: EncoderProps) {
  const offered: Encoder[] = [
    ...PLAIN_FORMATS.map(([as]) => ({ as })),
    ...(isSchemaFile(decoder) ? [decoder] : []),
    ...subjects.map((subject) => ({ as: 'registry', subject }) as const),
    encoder,
  ]
  const byTitle = new Map(offered.map((each) => [titleOf(each), each]))
  return (
    <Choice
      label={`${part} format`}
      value={titleOf(encoder)}
      choices={Array.from(byTitle.keys(), (title) => [title, title] as const)}
      set={(title) => set(byTitle.get(title)!)}
    />
  )
}

function titleOf(encoder: Encoder): string {
  if (isSchemaFile(encoder)) return `File ${encoder.name}`
  if (encoder.as !== 'registry') return PLAIN_FORMATS.find(([as]) => as === encoder.as)![1]
  return 'subject' in encoder ? `Subject ${encoder.subject}` : `Schema ${encoder.id}`
}

/** Shows the selected registry schema. Renders nothing for other encoders. */
export function SchemaView({
  part,
  topic,
  encoder,
  set,
}: Pick<EncoderProps, 'part' | 'encoder' | 'set'> & { readonly topic: string }) {
  const forSubject = `${topic}-${part.toLowerCase()}`
  const { response, error } = usePolled(`${titleOf(encoder)} ${forSubject}`, 0, (signal) => {
    if (encoder.as !== 'registry') return Promise.resolve(undefined)
    return callApi('schema', { ...encoder, forSubject }, signal)
  })
  if (response === undefined || encoder.as !== 'registry') return <Failure error={error} />
  const { id, text, messages } = response
  return (
    <>
      {messages.length < 2 ? null : (
        <Choice
          label={`${part} message type`}
          value={encoder.message ?? messages[0]!}
          choices={messages.map((each) => [each, each] as const)}
          set={(message) => set({ ...encoder, message })}
        />
      )}
      <details class="schema">
        <summary>
          The {part.toLowerCase()} must be JSON that matches schema {id}
        </summary>
        <pre class="long">{messages.length > 0 ? text : indentJson(text)}</pre>
      </details>
    </>
  )
}
