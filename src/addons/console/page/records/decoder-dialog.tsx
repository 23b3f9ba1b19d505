// The dialog for choosing how a topic's keys and values are decoded. The choice is stored per topic
// in localStorage.
import { useContext, useState } from 'preact/hooks'
import type { Decoder, Decoders, PlainFormat, SchemaFile } from '../../contract.ts'
import { base64Of } from '../../transfer.ts'
import { CLUSTER } from '../routing.ts'
import { callApi } from '../api-client.ts'
import { ClusterContext } from '../cluster.ts'
import { Dialog, Failure, Form, useAction } from '../components/dialog.tsx'
import { Choice } from '../components/fields.tsx'
import { size } from '../format.ts'
import { usePolled, useLocalState } from '../hooks.ts'

export const PLAIN_FORMATS: readonly (readonly [PlainFormat, string])[] = [
  ['text', 'Text'],
  ['json', 'JSON'],
  ['long', '64-bit integer'],
  ['int', '32-bit integer'],
  ['double', 'Double'],
  ['hex', 'Hex'],
]
const CHOICES = [
  ['auto', 'Automatic'],
  ...PLAIN_FORMATS,
  ['avro', 'Avro (schema file)'],
  ['protobuf', 'Protobuf (descriptor file)'],
] as const
/** The size limit for a schema file. localStorage holds only about 5 MB for all topics together. */
const MAX_FILE_BYTES = 1024 * 1024

const STORAGE_PREFIX = `decoders ${CLUSTER ?? ''} `

export function useDecoders(topic: string): readonly [Decoders, (decoders: Decoders) => void] {
  return useLocalState<Decoders>(STORAGE_PREFIX + topic, {})
}

/** Returns the decoders of all topics for which the user has chosen any. */
export function storedDecoders(): (readonly [topic: string, decoders: Decoders])[] {
  try {
    return Object.keys(localStorage)
      .filter((name) => name.startsWith(STORAGE_PREFIX))
      .map((name) => [
        name.slice(STORAGE_PREFIX.length),
        JSON.parse(localStorage.getItem(name)!) as Decoders,
      ])
  } catch {
    // The browser blocks storage.
    return []
  }
}

interface ButtonProps {
  readonly decoders: Decoders
  readonly set: (decoders: Decoders) => void
}

export function DecoderButton({ decoders, set }: ButtonProps) {
  const [isOpen, setIsOpen] = useState(false)
  const chosen = [decoders.key, decoders.value].map((each) => each?.as ?? 'auto')
  return (
    <>
      <button
        class="button"
        title="Choose how keys and values are decoded"
        onClick={() => setIsOpen(true)}
      >
        Decode
        {chosen.every((as) => as === 'auto') ? null : (
          <span class="badge">{chosen.join(' · ')}</span>
        )}
      </button>
      {isOpen ? <DecoderDialog {...{ decoders, set }} onClose={() => setIsOpen(false)} /> : null}
    </>
  )
}

function DecoderDialog({ decoders, set, onClose }: ButtonProps & { readonly onClose: () => void }) {
  const [key, setKey] = useState(decoders.key)
  const [value, setValue] = useState(decoders.value)
  const registry = useContext(ClusterContext)?.registry
  const action = useAction(() => {
    set({ ...(key && { key }), ...(value && { value }) })
    onClose()
    return Promise.resolve()
  })
  const isReady = [key, value].every((each) => !isSchemaFile(each) || each.base64 !== '')
  return (
    <Dialog title="Decode records" onClose={onClose}>
      <Form action={action} title="Apply" isReady={isReady} onClose={onClose}>
        <DecoderField part="Key" decoder={key} set={setKey} />
        <DecoderField part="Value" decoder={value} set={setValue} />
        <p class="faint">
          Automatic detects text, JSON and{' '}
          {registry
            ? `records that use a schema from ${registry}.`
            : 'binary data. Start the console with --schema-registry URL to decode records ' +
              'that use a schema registry.'}{' '}
          This browser remembers your choice for this topic.
        </p>
      </Form>
    </Dialog>
  )
}

export function isSchemaFile(decoder: { readonly as: string } | undefined): decoder is SchemaFile {
  return decoder?.as === 'avro' || decoder?.as === 'protobuf'
}

interface FieldProps<Chosen> {
  readonly part: string
  readonly decoder: Chosen
  readonly set: (decoder: Chosen) => void
}

function DecoderField({ part, decoder, set }: FieldProps<Decoder | undefined>) {
  const choose = (as: (typeof CHOICES)[number][0]): void => {
    if (as === 'avro' || as === 'protobuf') set({ as, name: '', base64: '' })
    else set(as === 'auto' ? undefined : { as })
  }
  return (
    <>
      <Choice label={part} value={decoder?.as ?? 'auto'} choices={CHOICES} set={choose} />
      {isSchemaFile(decoder) ? <FileField key={decoder.as} {...{ part, decoder, set }} /> : null}
    </>
  )
}

function FileField({ part, decoder, set }: FieldProps<SchemaFile>) {
  const { as, name, base64, message } = decoder
  const { response } = usePolled(base64, 0, async (signal) => {
    return base64 === '' ? [] : (await callApi('schemaFile', decoder, signal)).messages
  })
  const { error, start } = useAction(async (file: File | undefined) => {
    if (file === undefined) return
    if (file.size > MAX_FILE_BYTES)
      throw new Error(`The file is too large: the limit is ${size(MAX_FILE_BYTES)}.`)
    const read = { as, name: file.name, base64: base64Of(new Uint8Array(await file.arrayBuffer())) }
    const [first] = (await callApi('schemaFile', read)).messages
    set(first === undefined ? read : { ...read, message: first })
  })
  return (
    <>
      <label class="stacked">
        <span>{name === '' ? FILES[as] : `Current file: ${name}`}</span>
        <input
          type="file"
          aria-label={`${part} schema file`}
          onChange={(event) => start(event.currentTarget.files?.[0])}
        />
      </label>
      <Failure error={error} />
      {message === undefined ? null : (
        <Choice
          label={`${part} message type`}
          value={message}
          choices={(response ?? [message]).map((each) => [each, each] as const)}
          set={(chosen) => set({ ...decoder, message: chosen })}
        />
      )}
    </>
  )
}

const FILES = {
  avro: 'An .avsc file, for records that have no schema ID',
  protobuf:
    'A single .proto file, or a descriptor set created with protoc --include_imports -o FILE',
} as const
