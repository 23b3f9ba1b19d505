// Types and builders for defining configuration keys, like Apache Kafka's ConfigDef. The TypeScript
// type of a value is inferred from the key's definition, so `config.get('log.segment.bytes')` is a
// number without a second declaration. Value types and key names are Apache Kafka's.

export type Kind =
  | 'boolean'
  | 'string'
  | 'int'
  | 'short'
  | 'long'
  | 'double'
  | 'list'
  | 'class'
  | 'password'

export type ConfigValue = boolean | number | string | readonly string[] | null

/** Whether, and at which scope, a broker key can be updated while the broker runs. */
type Dynamic = 'read-only' | 'per-broker' | 'cluster-wide'

interface Rules {
  /** Inclusive bounds of a number. */
  readonly min?: number
  readonly max?: number
  /** The advice for a positive integer below `min`. */
  readonly belowMin?: string
  /** An additional allowed value outside the bounds. */
  readonly or?: number
  /**
   * Rejects 0. Used for retention, where a negative value means no limit and 0 would retain
   * nothing.
   */
  readonly notZero?: true
  /** The allowed values of a string, or of each element of a list. */
  readonly oneOf?: readonly string[]
  /** Like `oneOf`, but case-insensitive. */
  readonly anyCaseOf?: readonly string[]
  readonly notEmpty?: true
  /** Elements of a list may not repeat. */
  readonly distinct?: true
  /** Elements of a list are directories, written as directory-list.ts describes. */
  readonly directories?: true
  /**
   * The value, or each element of a list, must match. `shape` describes the pattern in error
   * messages.
   */
  readonly pattern?: RegExp
  readonly shape?: string
}

/**
 * A broker key that a topic or group key falls back to. Its value is multiplied by `times` to
 * convert the unit.
 */
interface Synonym {
  readonly name: string
  readonly times: number
}

/** The temporary brokers that take a value from samsa.yaml: all, only that of `samsa run`, or none. */
export type InTests = 'all' | 'run' | 'none'

export interface KeyOptions extends Rules {
  /**
   * A one-sentence description, shown by DescribeConfigs and in docs/reference/configuration.md.
   */
  readonly doc: string
  readonly dynamic?: Dynamic
  /** False if Samsa accepts the key for compatibility but does not act on it. */
  readonly used?: false
  /** Not listed by DescribeConfigs unless it is set. */
  readonly internal?: true
  /** Apache Kafka has no default for this key and requires it. Samsa can start without it. */
  readonly required?: true
  /** The kind of file or address that the value names, if any. samsa.yaml limits such values. */
  readonly holds?: 'path' | 'url' | 'listeners' | 'jaas'
  /** Keeps the key out of samsa.yaml. A text says what to do instead. */
  readonly notInFile?: true | string
  /** Which temporary brokers take the key from samsa.yaml. Default: all, except for security keys. */
  readonly inTests?: InTests
  /** For topic and group keys, the broker keys to fall back to, in order of precedence. */
  readonly from?: readonly Synonym[]
}

/** A key definition. The `Value` parameter exists only for type inference. */
export interface Key<out Value extends ConfigValue = ConfigValue> extends Omit<
  KeyOptions,
  'dynamic' | 'used'
> {
  readonly kind: Kind
  /** The default as DescribeConfigs prints it, or null if there is no default. */
  readonly defaultValue: string | null
  readonly dynamic: Dynamic
  readonly used: boolean
  readonly value?: Value
}

export type KeyTable = Readonly<Record<string, Key>>
export type ValueOf<K> = K extends Key<infer Value> ? Value : never

/** The largest int64, which Apache Kafka uses for "no limit". It is parsed as Infinity. */
export const LONG_MAX = '9223372036854775807'

type Widened<Default, Value> = Default extends null ? Value | null : Value

function key(
  kind: Kind,
  defaultValue: boolean | number | string | null,
  options: KeyOptions,
): Key<never> {
  return {
    ...options,
    kind,
    defaultValue: defaultValue === null ? null : String(defaultValue),
    dynamic: options.dynamic ?? 'read-only',
    used: options.used ?? true,
  }
}

export function boolean(defaultValue: boolean, options: KeyOptions): Key<boolean> {
  return key('boolean', defaultValue, options)
}

export function string<D extends string | null>(
  defaultValue: D,
  options: KeyOptions,
): Key<Widened<D, string>> {
  return key('string', defaultValue, options)
}

export function int<D extends number | null>(
  defaultValue: D,
  options: KeyOptions,
): Key<Widened<D, number>> {
  return key('int', defaultValue, options)
}

export function short(defaultValue: number, options: KeyOptions): Key<number> {
  return key('short', defaultValue, options)
}

export function long<D extends number | typeof LONG_MAX | null>(
  defaultValue: D,
  options: KeyOptions,
): Key<Widened<D, number>> {
  return key('long', defaultValue, options)
}

/**
 * Defines a key of type double. Pass the default as a string if Java prints the number differently
 * from JavaScript.
 */
export function double(defaultValue: number | string, options: KeyOptions): Key<number> {
  return key('double', defaultValue, options)
}

/** The default is a comma-separated string. */
export function list<D extends string | null>(
  defaultValue: D,
  options: KeyOptions,
): Key<Widened<D, readonly string[]>> {
  return key('list', defaultValue, options)
}

/** Defines a key whose value is a Java class name. Samsa never loads the class. */
export function javaClass(defaultValue: string | null, options: KeyOptions): Key<string | null> {
  return key('class', defaultValue, options)
}

export function password(options: KeyOptions): Key<string | null> {
  return key('password', null, options)
}
