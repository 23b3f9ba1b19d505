// The buttons and the menu for one node.
import type { Action, NodeAction } from '../acts.ts'
import { phrase, t, translated } from '../language.ts'
import type { NodeRow, View } from '../tables.ts'
import { Popover } from './popover.tsx'
import { useConcepts } from './shown.tsx'

interface MenuProps {
  readonly act: (act: Action) => void
  readonly id: number
  readonly node: NodeRow
  readonly view: View
  /** Opens the node's disk. It is absent in the disk panel itself. */
  readonly showDisk?: (node: number) => void
}

const PROCESS_ACTIONS: readonly (readonly [NodeAction, string, string])[] = [
  [
    'stop',
    phrase('Stop'),
    phrase(
      'Controlled shutdown, as on SIGTERM: the node hands over its partition leaderships and exits',
    ),
  ],
  [
    'power',
    phrase('Power off'),
    phrase('Kill the node and discard all data that was not flushed to disk'),
  ],
  [
    'tear',
    phrase('Tear the last write'),
    phrase('Power off the node when only a part of its last batch has reached the disk'),
  ],
  [
    'fill',
    phrase('Fill the disk'),
    phrase('Make all disk writes fail with a disk-full error until you free up disk space'),
  ],
]

export function NodeMenu({ act, id, node, view, showDisk }: MenuProps) {
  const does = (what: Action) => () => act(what)
  const disk = useConcepts().has('disk') && showDisk && (
    <button type="button" class="button" data-act={`disk ${id}`} onClick={() => showDisk(id)}>
      {t`Disk`}
    </button>
  )
  if (node.state === 'down' || node.state === 'failed') {
    return (
      <div class="node-acts">
        {disk}
        <button
          type="button"
          class="button main"
          data-act={`start ${id}`}
          onClick={does({ do: 'start', node: id })}
        >
          {t`Start`}
        </button>
        <MoreActions {...{ act, id, node, view }} />
      </div>
    )
  }
  const isPaused = node.state === 'paused'
  return (
    <div class="node-acts">
      {disk}
      <button
        type="button"
        class="button"
        data-act={`${isPaused ? 'resume' : 'pause'} ${id}`}
        onClick={does({ do: isPaused ? 'resume' : 'pause', node: id })}
        title={t`A paused node does nothing, but its connections stay open`}
      >
        {isPaused ? t`Resume` : <span class="capitalized">{t`pause node ${id}`}</span>}
      </button>
      <button
        type="button"
        class="button danger"
        data-act={`kill ${id}`}
        onClick={does({ do: 'kill', node: id })}
        title={t`Kill the process immediately, as kill -9 does. The data on disk is kept`}
      >
        {t`Kill`}
      </button>
      <MoreActions {...{ act, id, node, view }} />
    </div>
  )
}

function MoreActions({ act, id, node, view }: MenuProps) {
  const others = [...view.nodes.keys()].map(Number).filter((other) => other !== id)
  const isDown = node.state === 'down' || node.state === 'failed'
  const links = others.flatMap((other) => [
    linkAction(id, other, view),
    linkAction(other, id, view),
  ])
  return (
    <Popover
      name={`node ${id}`}
      class="button icon"
      label="⋯"
      title={t`Actions for node ${id}`}
      side="end"
    >
      {(close) => {
        const does = (what: Action) => () => {
          act(what)
          close()
        }
        return (
          <div class="menu">
            {(isDown ? [] : PROCESS_ACTIONS).map(([name, label, title]) => {
              const isFree = name === 'fill' && node.diskIsFull
              return (
                <button
                  key={name}
                  type="button"
                  class="button plain"
                  title={translated(title)}
                  data-act={`${isFree ? 'free' : name} ${id}`}
                  onClick={does({ do: isFree ? 'free' : name, node: id })}
                >
                  {isFree ? t`Free the disk` : translated(label)}
                </button>
              )
            })}
            {links.map((link) => (
              <button
                key={`${link.from}>${link.to}`}
                type="button"
                class="button plain"
                data-act={`${link.do} ${link.from} ${link.to}`}
                onClick={does(link)}
              >
                {link.do === 'cut'
                  ? t`Cut ${link.from} → ${link.to}`
                  : t`Restore ${link.from} → ${link.to}`}
              </button>
            ))}
          </div>
        )
      }}
    </Popover>
  )
}

function linkAction(
  from: number,
  to: number,
  view: View,
): Extract<Action, { readonly from: number }> {
  return { do: view.cuts.has(`${from}>${to}`) ? 'mend' : 'cut', from, to }
}
