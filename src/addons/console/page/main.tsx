// The entry point of the console's page. It renders the navigation and the view for the current
// URL.
import { render } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Beetle } from '../../ui/beetle.tsx'
import { ignoreDoubleClicks } from '../../ui/double-click.ts'
import { ThemeButton } from '../../ui/theme-button.tsx'
import { chosenTheme, showTheme } from '../../ui/theme.ts'
import '../../ui/theme.css'
import './console.css'
import './flow/flow.css'
import './overview/overview.css'
import './schemas/schemas.css'
import type { ClusterInfo } from '../contract.ts'
import { CLUSTER, followLinks, navigate, pathTo, useRoute } from './routing.ts'
import { callApi } from './api-client.ts'
import { BannerContext, ClusterContext } from './cluster.ts'
import { Dialog } from './components/dialog.tsx'
import { useShortcuts, usePolled } from './hooks.ts'
import { Finder } from './finder.tsx'
import { viewAt, VIEWS } from './views.tsx'

const POLL_INTERVAL_MS = 5000
/** How long `g` waits for the second key of a shortcut. */
const PREFIX_MS = 2000

function Console() {
  const current = useRoute()
  const view = viewAt(current.words[0])
  const cluster = usePolled('cluster', POLL_INTERVAL_MS, (signal) => callApi('cluster', {}, signal))
  const banner = cluster.error ?? (cluster.last && outageOf(cluster.last))
  const [isFinding, setIsFinding] = useState(false)
  const [isHelping, setIsHelping] = useState(false)
  useLayoutEffect(() => {
    const find = (event: KeyboardEvent): void => {
      if (event.key !== 'k' || !(event.metaKey || event.ctrlKey)) return
      event.preventDefault()
      setIsFinding(true)
    }
    addEventListener('keydown', find)
    return () => removeEventListener('keydown', find)
  }, [])
  useShortcuts({ '?': () => setIsHelping(true) })
  useGoToShortcuts()
  useEffect(() => {
    const name = current.query.get('group') ?? current.query.get('subject') ?? current.words[1]
    document.title = `${name ?? view.title} · ${CLUSTER ?? 'Samsa'}`
  }, [current])
  return (
    <ClusterContext.Provider value={cluster.last}>
      <div class="console" onClick={followLinks}>
        <Navigation
          cluster={cluster.last}
          path={view.path}
          find={() => setIsFinding(true)}
          help={() => setIsHelping(true)}
        />
        <main>
          {banner ? (
            <p class="notice warn across" role="status">
              {banner}
            </p>
          ) : null}
          <BannerContext.Provider value={cluster.error}>
            {view.show(current)}
          </BannerContext.Provider>
        </main>
        {isFinding ? <Finder places={VIEWS} onClose={() => setIsFinding(false)} /> : null}
        {isHelping ? <Keys onClose={() => setIsHelping(false)} /> : null}
      </div>
    </ClusterContext.Provider>
  )
}

/** Opens a view when `g` is followed by the view's key. */
function useGoToShortcuts(): void {
  const prefixAt = useRef(-Infinity)
  const press = ({ key }: KeyboardEvent): void => {
    const isPrefixed = Date.now() - prefixAt.current < PREFIX_MS
    const view = isPrefixed ? VIEWS.find((each) => each.key === key) : undefined
    prefixAt.current = view === undefined && key === 'g' ? Date.now() : -Infinity
    if (view !== undefined) navigate(pathTo(view.path))
  }
  useShortcuts(Object.fromEntries(VIEWS.map(({ key }) => [key, press])))
}

function outageOf({ brokers, silent, isQuorumLost }: ClusterInfo): string {
  const quorum = isQuorumLost ? 'No quorum: leader elections and topic changes are blocked. ' : ''
  const names = silent.map((id) => `broker ${id} (${brokers.find((b) => b.id === id)!.address})`)
  if (names.length === 0) return quorum
  return `${quorum}No response from ${names.join(' and ')}, so this page may be incomplete.`
}

interface NavigationProps {
  readonly cluster: ClusterInfo | undefined
  readonly path: string
  readonly find: () => void
  readonly help: () => void
}

function Navigation({ cluster, path, find, help }: NavigationProps) {
  return (
    <nav aria-label="Console">
      <a class="brand" href={pathTo('topics')}>
        <Beetle /> Samsa
      </a>
      {CLUSTER === undefined ? null : <ClusterChoice path={path} />}
      <p class="where mono" title={cluster === undefined ? '' : `Cluster ${cluster.clusterId}`}>
        {cluster?.address ?? '…'}
      </p>
      <ul>
        {VIEWS.map((view) => (
          <li key={view.path}>
            <a href={pathTo(view.path)} aria-current={view.path === path ? 'page' : undefined}>
              {view.title}
              {view.path === 'clients' && cluster?.refused ? (
                <span class="badge bad" title="Client errors since the broker started">
                  {cluster.refused}
                </span>
              ) : null}
            </a>
          </li>
        ))}
      </ul>
      <button class="button plain find" onClick={find}>
        Find <kbd>{isApple() ? '⌘' : 'Ctrl'} K</kbd>
      </button>
      <div class="nav-end">
        {cluster?.isReadOnly === true ? <span class="badge">read-only</span> : null}
        <ThemeButton />
        <button
          class="button plain icon"
          aria-label="Keyboard shortcuts"
          title="Keyboard shortcuts (?)"
          onClick={help}
        >
          ?
        </button>
      </div>
    </nav>
  )
}

/** The cluster selector. It works even when the current cluster is unreachable. */
function ClusterChoice({ path }: { readonly path: string }) {
  const clusters =
    usePolled('clusters', 0, (signal) => callApi('clusters', {}, signal)).response ?? []
  return (
    <select
      class="field cluster-choice"
      aria-label="Cluster"
      value={CLUSTER}
      onChange={({ currentTarget }) => {
        const name = currentTarget.value
        // Restore the selection, because the back button shows this page in the state in which it
        // was left.
        currentTarget.value = CLUSTER ?? ''
        location.assign(`/clusters/${name}/${path}`)
      }}
    >
      {clusters.some(({ name }) => name === CLUSTER) ? null : <option>{CLUSTER}</option>}
      {clusters.map(({ name, address }) => (
        <option key={name} title={address}>
          {name}
        </option>
      ))}
    </select>
  )
}

function isApple(): boolean {
  return /Mac|iPhone|iPad/.test(navigator.userAgent)
}

const KEYS: readonly (readonly [keys: string, what: string])[] = [
  [isApple() ? '⌘ K' : 'Ctrl K', 'Find a topic, a group or a record'],
  ['/', 'Search or filter the current page'],
  ['↑ ↓', 'Open the previous or next record'],
  ['Enter', 'Open the selected item'],
  ['Esc', 'Close the record or dialog'],
  ['L', 'Turn live mode on or off'],
  ['P', 'Produce a record'],
  ...VIEWS.map(({ key, title }) => [`G ${key.toUpperCase()}`, `Go to ${title}`] as const),
]

function Keys({ onClose }: { readonly onClose: () => void }) {
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl class="keys">
        {KEYS.map(([keys, what]) => (
          <div key={keys}>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{what}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  )
}

showTheme(chosenTheme())
ignoreDoubleClicks()
render(<Console />, document.getElementById('page')!)
