// The codes of an invalid JSON record. The console's page uses them too, so nothing is imported.

/** Why a text is not a record. 'invalid' covers every problem that has no code of its own. */
export type RecordProblem = 'not-json' | 'not-object' | 'no-value' | 'unknown-field' | 'invalid'
