// Takes the snapshots at the start and the end of a set-up, from which scopes.ts derives baselines.
import { settingsIn } from '../../broker/controller/restore.ts'
import {
  hasOtherNodes,
  imageOf,
  type StartedCluster,
  whileFrozen,
  withMqttReset,
} from '../brokers/started.ts'
import { type Baseline, chosenDataOf, savedStateOf, type Snapshot } from './baseline.ts'
import type { DeclaredTopics } from './declared-topics.ts'
import type { Disruptions } from './disruptions.ts'
import type { Parts } from './parts.ts'
import type { Scopes, Step } from './scopes.ts'

export class SetUps {
  readonly #started: StartedCluster
  readonly #scopes: Scopes
  readonly #topics: DeclaredTopics
  readonly #parts: Parts

  constructor(started: StartedCluster, scopes: Scopes, topics: DeclaredTopics, parts: Parts) {
    this.#started = started
    this.#scopes = scopes
    this.#topics = topics
    this.#parts = parts
  }

  /** Takes the snapshots that separate a late set-up from those of narrower scopes. */
  async begin(): Promise<void> {
    const { baseline, isSetUpLate } = this.#scopes
    if (!isSetUpLate && savedStateOf(baseline, this.#topics.all()) !== undefined) return
    const snapshot = await this.snapshot(baseline.disruptions)
    if (snapshot.state !== undefined) this.#scopes.noteResult(snapshot.state)
    if (isSetUpLate) this.#scopes.setUpBeginsFrom(snapshot)
  }

  /** Ends the running set-up with the present state. */
  async save(disruptions: Disruptions): Promise<void> {
    const started = this.#started
    if (!this.#scopes.needsState)
      return this.end({ settings: settingsIn(imageOf(started)), disruptions })
    // The MQTT port first writes the messages that it has received.
    const save = () => withMqttReset(started, () => this.snapshot(disruptions))
    this.end(await whileFrozen(started, save))
  }

  end(snapshot: Snapshot): void {
    const { settings, disruptions } = snapshot
    // A topic without a layout has yet to be recreated as it is declared.
    const applied = Object.entries(this.#topics.all()).filter(([name]) =>
      this.#topics.layouts.has(name),
    )
    const left = this.#scopes.needsState ? snapshot : { settings, disruptions }
    this.#scopes.endSetUp(left, Object.fromEntries(applied))
  }

  /** A failure to save the state matters only to the resets that need it. */
  async snapshot(disruptions: Disruptions): Promise<Snapshot> {
    const settings = settingsIn(imageOf(this.#started))
    if (hasOtherNodes(this.#started)) return { settings, disruptions }
    return this.#parts.save().then(
      (state) => ({ state, settings, disruptions }),
      (failure: unknown) => ({ failure, settings, disruptions }),
    )
  }

  baselineFor({ runner, scopes: named }: Step): Baseline {
    const scopes = this.#scopes
    const settings = () => settingsIn(imageOf(this.#started))
    // No set-up has run, so later tests get the settings that the first one finds.
    if (runner !== undefined && named !== undefined && scopes.baseline.settings === undefined) {
      const found = { ...settings(), quotas: new Map() }
      scopes.change((old) => ({ ...old, settings: old.settings ?? found }), named[0])
    }
    const { baseline } = scopes
    const isOwnInSetUp =
      named === undefined && scopes.isSettingUp && chosenDataOf(baseline).kind !== 'saved'
    if (!isOwnInSetUp || baseline.settings === undefined) return baseline
    // A set-up that drops its warm-up records still needs its users, ACLs and configuration.
    return { ...baseline, settings: { ...settings(), quotas: baseline.settings.quotas } }
  }
}
