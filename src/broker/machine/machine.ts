// The contract of every stateful part (docs/architecture.md, Machines): a machine over its own
// log. `decide` and `apply` are synchronous and deterministic. `decide` reads hard state and may
// write soft state, nothing else; only `apply` writes hard state, and replaying the log gives it
// back. Effects are data that the host carries out.

/** What the parts of one kind of machine are. */
export interface MachineTypes {
  state: unknown
  input: unknown
  /** What its log holds. */
  record: unknown
  /** Names one outstanding question. */
  token: unknown
  reply: unknown
  image: unknown
  /** What it sends to others, once that is committed. */
  message: unknown
}

/** What the outside waits for: the host holds it until the records its decide saw are committed. */
export type Effect<Token, Reply, Message = never> =
  | { readonly kind: 'answer'; readonly token: Token; readonly reply: Reply }
  /** For others, who may only hear of what is committed; lost when the host starts over. */
  | { readonly kind: 'send'; readonly message: Message }
  /** (Re)arms the timer `key` for monotonic time `at`; it comes back as input { kind: 'timer' }. */
  | { readonly kind: 'timer'; readonly key: string; readonly at: number }
  | { readonly kind: 'cancel'; readonly key: string }

export interface Surroundings<Image> {
  /** Wall time (milliseconds): what may be written into records. */
  readonly now: number
  /** Monotonic time (milliseconds): what sessions and timers count. */
  readonly monotonic: number
  readonly random: { uint32(): number; float(): number; bytes(length: number): Uint8Array }
  readonly image: Image
}

export interface Decision<T extends MachineTypes> {
  readonly records: readonly T['record'][]
  readonly effects: readonly Effect<T['token'], T['reply'], T['message']>[]
}

/** An input of the host itself. */
export type Fired = { readonly kind: 'timer'; readonly key: string } | { readonly kind: 'loaded' }

export interface Machine<T extends MachineTypes> {
  readonly name: string
  create(): T['state']
  decide(
    state: T['state'],
    input: T['input'] | Fired,
    around: Surroundings<T['image']>,
  ): Decision<T>
  /** `offset` is the record's own offset in the machine's log. */
  apply(state: T['state'], record: T['record'], offset: number): void
}
