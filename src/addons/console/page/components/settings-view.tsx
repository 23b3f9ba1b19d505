// The settings of a node or topic. It shows each value and its source, and lets the user edit it.
import { useMemo, useState } from 'preact/hooks'
import type { Setting, SettingsOf, SettingSource } from '../../contract.ts'
import { updateQuery } from '../routing.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { Failure } from './dialog.tsx'
import { renderInlineCode } from './inline-code.tsx'
import { SettingDialog } from './setting-dialog.tsx'
import { FilterField } from './filter-field.tsx'
import { humanizeSetting } from '../format.ts'
import { usePolled } from '../hooks.ts'

/**
 * The polling interval. Polling is needed because Apache Kafka may still return the old value just
 * after a change.
 */
const POLL_INTERVAL_MS = 2000

const SOURCES: Readonly<Record<SettingSource, readonly [name: string, meaning: string]>> = {
  topic: ['topic', 'Set for this topic.'],
  node: ['node', 'Set dynamically for this node.'],
  cluster: ['all nodes', 'Set dynamically for all nodes.'],
  file: ['file', 'Set in the configuration file or on the command line when the node started.'],
  default: ['', 'Kafka’s default.'],
}

interface SettingsProps {
  readonly of: SettingsOf
  readonly topicVersion?: string | undefined
  readonly query: URLSearchParams
}

export function SettingsView({ of, topicVersion, query }: SettingsProps) {
  const { response, error, reload } = usePolled('settings', POLL_INTERVAL_MS, (signal) =>
    callApi('settings', of, signal),
  )
  const [changed, setChanged] = useState<Setting>()
  const canChange = useCanChange()
  const wanted = query.get('q') ?? ''
  const isLive = query.get('live') === 'yes'
  const settings = useMemo(() => {
    const all = filterAndSort(response ?? [], wanted.toLowerCase())
    return isLive ? all.filter(({ isReadOnly }) => !isReadOnly) : all
  }, [response, wanted, isLive])
  return (
    <>
      <div class="bar">
        <FilterField query={query} by="name or description" />
        {of.node === undefined ? null : (
          <label class="check">
            <input
              type="checkbox"
              checked={isLive}
              onChange={() => updateQuery({ live: isLive ? null : 'yes' })}
            />
            Dynamic settings only
          </label>
        )}
      </div>
      <Failure error={error} />
      <div class="scroll settings">
        {response !== undefined && settings.length === 0 ? (
          <p class="empty">No settings match the filter.</p>
        ) : null}
        {settings.map((setting) => (
          <SettingRow
            key={setting.name}
            setting={setting}
            edit={canChange && !setting.isReadOnly ? () => setChanged(setting) : undefined}
          />
        ))}
      </div>
      {changed === undefined ? null : (
        <SettingDialog
          of={of}
          topicVersion={topicVersion}
          setting={changed}
          onClose={() => {
            setChanged(undefined)
            reload()
          }}
        />
      )}
    </>
  )
}

/** Filters the settings and lists those with non-default sources first. */
function filterAndSort(settings: readonly Setting[], wanted: string): readonly Setting[] {
  const matching = settings.filter(({ name, documentation }) => {
    return name.includes(wanted) || documentation.toLowerCase().includes(wanted)
  })
  const isDefault = ({ source }: Setting): number => (source === 'default' ? 1 : 0)
  return matching.toSorted((one, other) => isDefault(one) - isDefault(other))
}

interface SettingRowProps {
  readonly setting: Setting
  readonly edit: (() => void) | undefined
}

function SettingRow({ setting, edit }: SettingRowProps) {
  const { name, source, documentation } = setting
  const [from, meaning] = SOURCES[source]
  return (
    <div class="setting">
      <p class="mono setting-name">
        {name}
        {from === '' ? null : (
          <span class="badge" title={meaning}>
            {from}
          </span>
        )}
      </p>
      <p class="setting-value">
        <span class="mono">{valueText(setting)}</span>
        <span class="faint">{humanizeSetting(name, setting.value)}</span>
        {edit === undefined ? null : (
          <button class="button plain small" aria-label={`Edit ${name}`} onClick={edit}>
            Edit
          </button>
        )}
      </p>
      <p class="faint setting-meaning">{renderInlineCode(documentation)}</p>
    </div>
  )
}

function valueText({ value, isSecret }: Setting): string {
  if (isSecret) return '(secret)'
  return value === null || value === '' ? '–' : value
}
