// The detail panels for a selected message or record.
//
// Drop message breaks the message's connection, because TCP would retransmit a lost packet.
import { useEffect, useState } from 'preact/hooks'
import { t, translated } from '../language.ts'
import type { RecordRow } from '../tables.ts'
import { CloseButton } from './close-button.tsx'
import type { Player } from './player.ts'
import type { Content, Run } from './run.ts'
import { Shown } from './shown.tsx'

export function MessageView({ player }: { readonly player: Player }) {
  const { run, message } = player.selected ?? {}
  const [content, setContent] = useState<Content>()
  const id = message?.id
  useEffect(() => {
    setContent(undefined)
    if (id !== undefined) void run?.decode(id).then(setContent)
  }, [id, run])
  if (message === undefined || run === undefined) return null
  const { from, to, api, isRequest, text, error } = message
  const canBeLost = run.recording.view.messages.has(String(id))
  const close = (): void => {
    player.selected = undefined
    player.changed()
  }
  return (
    <section class="details" aria-label={t`Message`}>
      <h2>
        {isRequest ? t`${api} request` : t`${api} response`}
        <CloseButton close={close} />
      </h2>
      <p>
        {t`From ${nameOf(from, run)} to ${nameOf(to, run)}: ${translated(text)}`}
        {error !== null && <span class="badge bad">{error}</span>}
      </p>
      {canBeLost && (
        <button
          type="button"
          class="button danger"
          data-act="lose"
          title={t`Break the connection before this message arrives`}
          onClick={() => {
            // The worker runs ahead of the picture, and may have delivered the message already.
            if ((message.due ?? Infinity) <= run.recording.end) player.seek(player.time)
            player.act({ do: 'lose', message: message.id }, run)
            // On a small screen, the panel would cover the retry.
            close()
          }}
        >
          {t`Drop message`}
        </button>
      )}
      {content !== undefined && <pre>{JSON.stringify(content.body, null, 1)}</pre>}
      {content !== undefined && (
        <p class="faint">{t`These are the message's fields as they were sent over the network (API version ${content.version}).`}</p>
      )}
    </section>
  )
}

function nameOf(end: number, { recording }: Run): string {
  return recording.view.clients.get(String(end))?.name ?? (end < 100 ? t`node ${end}` : t`a client`)
}

interface RecordProps {
  readonly place: string
  readonly record: RecordRow | undefined
  readonly close: () => void
}

export function RecordView({ place, record, close }: RecordProps) {
  const [node, partition, offset] = place.split('/')
  return (
    <section class="details" aria-label={t`Record`}>
      <h2>
        {t`Record at offset ${offset} of ${partition}`}
        <CloseButton close={close} />
      </h2>
      {record === undefined ? (
        <p>{t`Node ${node} does not have this record at this moment.`}</p>
      ) : (
        <dl>
          <Shown with="keys">
            <dt>{t`Key`}</dt>
            <dd class="mono">{record.key ?? t`none`}</dd>
          </Shown>
          <dt>{t`Value`}</dt>
          <dd class="mono">{record.value ?? t`null (tombstone)`}</dd>
          <dt>{t`Timestamp`}</dt>
          <dd>{new Date(record.timestamp).toISOString().replace('T', ' ').replace('Z', ' UTC')}</dd>
          <Shown with="epochs">
            <dt>{t`Leader epoch`}</dt>
            <dd>{record.epoch}</dd>
          </Shown>
          <Shown with="transactions">
            <dt>{t`Producer ID`}</dt>
            <dd>{record.producer < 0 ? t`none` : record.producer}</dd>
          </Shown>
        </dl>
      )}
    </section>
  )
}
