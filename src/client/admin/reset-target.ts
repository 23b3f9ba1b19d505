// The target of a consumer group offset reset, as specified by the user.

export type ResetTarget =
  | { readonly to: 'earliest' | 'latest' }
  /** The first record at or after this time, in milliseconds since the epoch. */
  | { readonly to: 'time'; readonly time: number }
  | { readonly to: 'offset'; readonly offset: number }
  /** Relative to the committed offset, or to the log end if the group has not committed one. */
  | { readonly to: 'shift'; readonly by: number }
