// Shows a running timeout. Only this component is rendered again in every frame.
//
// A paused follower shows broker.session.timeout.ms if that ends before replica.lag.time.max.ms. It
// can leave the ISR earlier if it is killed or cut off, or later because the leader checks only
// periodically.
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { t } from '../language.ts'
import type { TimeoutRow } from '../tables.ts'

export const ShownTime = createContext(0)

export function Countdown({ timeout: { kind, endsAt, ms } }: { readonly timeout: TimeoutRow }) {
  const leftMs = endsAt - useContext(ShownTime)
  const left = seconds(Math.max(0, leftMs))
  const passed = seconds(ms - leftMs)
  const limit = ms / 1000
  const [text, setting] = {
    session: [t`session ends in ${left} s`],
    fetch: [t`fetch timeout in ${left} s`, 'controller.quorum.fetch.timeout.ms'],
    election: [t`election timeout in ${left} s`],
    poll: [t`${passed} s since the last poll, limit ${limit} s`, 'max.poll.interval.ms'],
    lag: [t`behind for ${passed} s, limit ${limit} s`, 'replica.lag.time.max.ms'],
    heartbeat: [t`no heartbeat for ${passed} s, limit ${limit} s`, 'broker.session.timeout.ms'],
  }[kind]
  return (
    <span class="countdown" title={setting}>
      <i style={{ '--passed': Math.max(0, Math.min(1, 1 - leftMs / ms)) }} />
      {text}
    </span>
  )
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(1)
}
