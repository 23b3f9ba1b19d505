// Compiles search expressions, which use a safe subset of JavaScript. An expression can read only
// the current record and evaluates to true or false. A missing field is undefined instead of an
// error. Acorn parses the text, and each syntax node is compiled to a closure.
//
// A search counts the records that could not be parsed or had another type, and those for which
// JavaScript would order null or digits differently. It also counts calculations with null, which
// have no result, and matches with an invalid date such as 0000-00-00.
import { type Node, parse } from 'acorn'
import { isLongInteger, textOfExact } from '../../../base/exact-json.ts'
import { formatCount } from '../../../base/number-text.ts'
import { startOf } from '../../../base/printable.ts'
import { CALLABLE, callMethod, WRONG_TYPE } from './expression-methods.ts'
import { InvalidSearch } from './invalid-search.ts'
import { ARITHMETIC, calculate, comparison, COMPARISONS, isAbsent, typeOf } from './operators.ts'
import { type TimeFormat, timesIn } from './zoned-time.ts'

/** The record fields that an expression can refer to. */
export interface RecordFields {
  /**
   * JSON objects and arrays are parsed, as is JSON that was decoded with a schema. Other content is
   * a string, and a null key or value is null.
   */
  readonly key: unknown
  readonly value: unknown
  readonly headers: Readonly<Record<string, string | null>>
  readonly partition: number
  readonly offset: number
  /** The timestamp in epoch milliseconds. */
  readonly timestamp: number
  /** The timestamp in ISO 8601 format, in the search's time zone. */
  readonly time: string
}

export interface Expression {
  /** Whether the expression contains a regular expression. */
  readonly hasPattern: boolean
  readonly readsKey: boolean
  /** The top-level members of the value that it reads, or undefined if it may read any. */
  readonly valueMembers: readonly string[] | undefined
  matches(subject: RecordFields): boolean
  /** Returns the fields that the expression has accessed but that no record has had so far. */
  unknown(): string[]
  /** Returns sentences that count the records for which the result may be wrong. */
  doubts(): string[]
}

const NAMES = ['key', 'value', 'headers', 'partition', 'offset', 'timestamp', 'time'] as const

/** The variables in scope: the record, and the parameters of the enclosing arrow functions. */
interface Scope {
  readonly subject: RecordFields
  readonly locals: Readonly<Record<string, unknown>>
}
type Evaluate = (scope: Scope) => unknown

/** Compiles an expression. Throws InvalidSearch with the position and the cause. */
export function compileExpression(text: string, timeOf = timesIn('UTC')): Expression {
  // The parentheses make the parser read the text as a single expression.
  const whole = `(${text}\n)`
  let statements
  try {
    statements = parse(whole, { ecmaVersion: 2023 }).body as SyntaxNode[]
  } catch (error) {
    const { pos = 0 } = error as { readonly pos?: number }
    const why = text.trim() === '' ? 'the expression is empty' : syntaxAdvice(whole.slice(pos))
    throw expressionError(whole, pos, why)
  }
  const tree = statements[0]!
  if (statements.length > 1) throw expressionError(whole, tree.end - 1, 'syntax error')
  const compiler = new Compiler(whole, timeOf)
  const doubts = new Map<string, number>()
  const evaluate = compiler.compile(tree.expression as SyntaxNode, [])
  return {
    hasPattern: compiler.hasPattern,
    readsKey: compiler.readsKey,
    valueMembers: compiler.valueMembers && [...compiler.valueMembers],
    matches(subject) {
      const isMatch = Boolean(evaluate({ subject, locals: {} }))
      const { doubt } = compiler
      compiler.doubt = undefined
      if (doubt !== undefined) doubts.set(doubt, (doubts.get(doubt) ?? 0) + 1)
      return isMatch
    },
    doubts: () =>
      Array.from(
        doubts,
        ([what, n]) => `${formatCount(n)} record${n === 1 ? '' : 's'} had ${what}.`,
      ),
    unknown: () => [...compiler.fields].filter(([, isKnown]) => !isKnown).map(([path]) => path),
  }
}

/** Explains the operators of SQL and jq. `rest` starts at the syntax error. */
function syntaxAdvice(rest: string): string {
  const word = /^(and|or)\b/i.exec(rest)?.[0]
  if (word === undefined) return 'syntax error'
  return `write ${word.toLowerCase() === 'and' ? '&&' : '||'} instead of ${word}`
}

function expressionError(text: string, at: number, why: string): InvalidSearch {
  const rest = startOf(text.slice(at, -1), 20).trim()
  const place = rest === '' ? 'at the end' : `at '${rest}'`
  return new InvalidSearch(`Invalid expression ${place}: ${why}.`)
}

/** The union of the syntax node fields that the compiler uses. */
interface SyntaxNode extends Node {
  readonly name: string
  readonly value: unknown
  readonly raw: string
  readonly operator: string
  readonly left: SyntaxNode
  readonly right: SyntaxNode
  readonly argument: SyntaxNode
  readonly test: SyntaxNode
  readonly consequent: SyntaxNode
  readonly alternate: SyntaxNode
  readonly expression: SyntaxNode | boolean
  readonly object: SyntaxNode
  readonly property: SyntaxNode
  readonly computed: boolean
  readonly callee: SyntaxNode
  readonly arguments: readonly SyntaxNode[]
  readonly elements: readonly (SyntaxNode | null)[]
  readonly params: readonly SyntaxNode[]
  readonly body: SyntaxNode
  readonly expressions: readonly SyntaxNode[]
  readonly quasis: readonly { readonly value: { readonly cooked: string } }[]
}

class Compiler {
  /** The field paths accessed so far, such as value.amount, and whether any record had them. */
  readonly fields = new Map<string, boolean>()
  hasPattern = false
  readsKey = false
  valueMembers: Set<string> | undefined = new Set()
  /** The first problem of the current record. */
  doubt: string | undefined
  readonly #text: string
  readonly #timeOf: TimeFormat

  constructor(text: string, timeOf: TimeFormat) {
    this.#text = text
    this.#timeOf = timeOf
  }

  compile(tree: Node, locals: readonly string[]): Evaluate {
    const node = tree as SyntaxNode
    const part = (each: SyntaxNode): Evaluate => this.compile(each, locals)
    switch (node.type) {
      case 'Literal':
        this.hasPattern ||= 'regex' in node
        return literal(node)
      case 'TemplateLiteral':
        return orUndefined(this.#template(node, locals))
      case 'Identifier':
        return this.#name(node, locals)
      case 'ChainExpression':
        return part(node.expression as SyntaxNode)
      case 'MemberExpression':
        return node.computed ? orUndefined(this.#member(node, locals)) : this.#member(node, locals)
      case 'CallExpression':
        return this.#call(node, locals)
      case 'UnaryExpression':
        return orUndefined(this.#unary(node, part(node.argument)))
      case 'BinaryExpression':
        return orUndefined(this.#binary(node, locals))
      case 'LogicalExpression':
        return logical(node.operator, part(node.left), part(node.right))
      case 'ConditionalExpression': {
        const test = part(node.test)
        const yes = part(node.consequent)
        const no = part(node.alternate)
        return (scope) => (test(scope) ? yes(scope) : no(scope))
      }
      case 'ArrayExpression': {
        const elements = node.elements.map((each) => (each === null ? () => undefined : part(each)))
        return (scope) => elements.map((each) => each(scope))
      }
      case 'ArrowFunctionExpression':
        return this.#arrow(node, locals)
      case 'NewExpression':
        return this.#fail(node.start, "new is not supported; write a date as '2026-12-24'")
      case 'AssignmentExpression':
        return this.#fail(node.left.end, 'use == to compare values')
      default:
        return this.#fail(node.start, 'this syntax is not supported in a search')
    }
  }

  #fail(at: number, why: string): never {
    throw expressionError(this.#text, at, why)
  }

  /** Returns a function that notes that the current record does not suit a node. */
  #mismatchOf({ start, end }: SyntaxNode, what?: string) {
    const doubt = what ?? `another type than ${this.#text.slice(start, end)} needs`
    return (advice = '', found = doubt): void => void (this.doubt ??= found + advice)
  }

  #name({ name, start }: SyntaxNode, locals: readonly string[]): Evaluate {
    if (locals.includes(name)) return ({ locals: values }) => values[name]
    if (name === 'undefined') return () => undefined
    const known = NAMES.find((each) => each === name)
    this.readsKey ||= known === 'key'
    if (known === 'value') this.valueMembers = undefined
    if (known !== undefined) return ({ subject }) => subject[known]
    const isCompared = /[=!]=\s*$/.test(this.#text.slice(0, start))
    const field = NAMES.find((each) => isTypoOf(name, each)) ?? `value.${name}`
    const meant = isCompared ? `'${name}' in quotes, or ${field}` : field
    return this.#fail(
      start,
      `unknown name ${name}; try ${meant} (available names: ${NAMES.join(', ')})`,
    )
  }

  #member(node: SyntaxNode, locals: readonly string[]): Evaluate {
    const { name } = node.property
    const isOfValue = !node.computed && pathOf(node.object) === 'value' && !locals.includes('value')
    if (isOfValue) this.valueMembers?.add(name)
    const object: Evaluate = isOfValue
      ? ({ subject }) => subject.value
      : this.compile(node.object, locals)
    const property = node.computed ? this.compile(node.property, locals) : () => name
    const path = pathOf(node)
    const owner = pathOf(node.object)
    const isWhole = owner === 'key' || owner === 'value'
    const mismatch = this.#mismatchOf(
      node,
      isWhole ? `a ${owner} that could not be parsed as a JSON object` : undefined,
    )
    const { fields } = this
    let isKnown = false
    return (scope) => {
      const of = object(scope)
      const found = fieldOf(of, property(scope))
      if (found === undefined && of !== undefined && typeof of !== 'object') mismatch()
      if (!isKnown && path !== undefined) {
        isKnown = found !== undefined
        fields.set(path, isKnown)
      }
      return found
    }
  }

  #call(node: SyntaxNode, locals: readonly string[]): Evaluate {
    const { callee, arguments: given, start } = node
    if (callee.type !== 'MemberExpression' || callee.computed) {
      return this.#fail(start, "only methods can be called, as in key.startsWith('a')")
    }
    const { name, start: at } = callee.property
    if (!CALLABLE.has(name)) {
      this.#fail(
        at,
        `unknown method ${name}() (available methods: ${[...CALLABLE].toSorted().join(', ')})`,
      )
    }
    this.hasPattern ||= name === 'match'
    const object = this.compile(callee.object, locals)
    const values = given.map((each) => this.compile(each, locals))
    const mismatch = this.#mismatchOf(node)
    return (scope) => {
      const on = object(scope)
      const operands = values.map((each) => each(scope))
      const result = callMethod(on, name, operands)
      if (result !== WRONG_TYPE) return result
      if (!isAbsent(on) && !operands.some(isAbsent)) mismatch()
      return name === 'test' ? false : undefined
    }
  }

  #unary(node: SyntaxNode, of: Evaluate): Evaluate {
    const { operator, start } = node
    const mismatch = this.#mismatchOf(node)
    if (operator === '!') return (scope) => !of(scope)
    if (operator === '-') return (scope) => calculate('-', 0, of(scope), mismatch)
    if (operator === '+') return (scope) => calculate('*', 1, of(scope), mismatch)
    if (operator === 'typeof') return (scope) => typeOf(of(scope))
    return this.#fail(start, `the operator ${operator} is not supported in a search`)
  }

  #binary(node: SyntaxNode, locals: readonly string[]): Evaluate {
    const { operator, left, right, start, end } = node
    const evaluateLeft = this.compile(left, locals)
    const evaluateRight = this.compile(right, locals)
    if (/^\d{4}-\d\d?-\d\d?$/.test(this.#text.slice(start, end)))
      this.#fail(start, "put a date in quotes, as in '2026-12-24'")
    const mismatch = this.#mismatchOf(node)
    if (operator in ARITHMETIC) {
      return (scope) => {
        const first = evaluateLeft(scope)
        const second = evaluateRight(scope)
        const result = calculate(operator, first, second, mismatch)
        if (!Number.isNaN(result)) return result
        if (!isAbsent(first) && !isAbsent(second)) mismatch()
        return undefined
      }
    }
    if (!(operator in COMPARISONS))
      this.#fail(left.end, `the operator ${operator} is not supported in a search`)
    const given = left.name === 'time' ? right : right.name === 'time' ? left : undefined
    if (given && !locals.includes('time') && /^['"]\d\d?[:./]/.test(given.raw ?? ''))
      this.#fail(given.start, "a time must start with the date, as in '2026-12-24T18:00'")
    const compare = comparison(operator, this.#timeOf, mismatch)
    return (scope) => compare(evaluateLeft(scope), evaluateRight(scope))
  }

  #template({ quasis, expressions }: SyntaxNode, locals: readonly string[]): Evaluate {
    const texts = quasis.map(({ value }) => value.cooked)
    const values = expressions.map((each) => this.compile(each, locals))
    return (scope) =>
      texts.reduce((all, text, i) => `${all}${textOf(values[i - 1]!(scope))}${text}`)
  }

  #arrow({ params, body, expression, start }: SyntaxNode, locals: readonly string[]): Evaluate {
    if (expression !== true || params.some(({ type }) => type !== 'Identifier')) {
      return this.#fail(start, 'only arrow functions such as x => x.price > 3 are supported')
    }
    const names = params.map(({ name }) => name)
    const result = this.compile(body, [...locals, ...names])
    return ({ subject, locals: outer }) =>
      (...given: unknown[]) => {
        const own = Object.fromEntries(names.map((name, i) => [name, given[i]]))
        return result({ subject, locals: { ...outer, ...own } })
      }
  }
}

/**
 * Returns a field path such as value.order.id as text, or undefined if the node is not a constant
 * path into the key, value or headers.
 */
function pathOf(node: SyntaxNode): string | undefined {
  if (node.type === 'Identifier') {
    return ['key', 'value', 'headers'].includes(node.name) ? node.name : undefined
  }
  if (node.type !== 'MemberExpression') return undefined
  const of = pathOf(node.object)
  const { type, name, value } = node.property
  if (of === undefined || (node.computed && type !== 'Literal')) return undefined
  return node.computed ? `${of}[${JSON.stringify(value)}]` : `${of}.${name}`
}

/**
 * Reads own properties only, so that an expression cannot reach a value's prototype or constructor.
 */
function fieldOf(of: unknown, name: unknown): unknown {
  if (of === null || of === undefined) return undefined
  if (typeof of === 'string' || Array.isArray(of)) {
    if (name === 'length') return of.length
    return typeof name === 'number' ? of[name] : undefined
  }
  if (typeof of !== 'object' || !Object.hasOwn(of, String(name))) return undefined
  return (of as Record<string, unknown>)[String(name)]
}

/**
 * Wraps an operation that converts its operands. The conversion throws for some records, such as
 * {"toString": 1} or very deep arrays, and one such record must not end the search.
 */
function orUndefined(evaluate: Evaluate): Evaluate {
  return (scope) => {
    try {
      return evaluate(scope)
    } catch (error) {
      if (!['TypeError', 'RangeError'].includes((error as Error).name)) throw error
      return undefined
    }
  }
}

/** Large integer literals become bigint, like large integers in records (see exact-json.ts). */
function literal({ value, raw }: SyntaxNode): Evaluate {
  const exact = isLongInteger(raw) ? BigInt(raw) : value
  return () => exact
}

function logical(operator: string, one: Evaluate, other: Evaluate): Evaluate {
  if (operator === '&&') return (scope) => one(scope) && other(scope)
  if (operator === '||') return (scope) => one(scope) || other(scope)
  return (scope) => one(scope) ?? other(scope)
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : (textOfExact(value) ?? 'undefined')
}

/**
 * Whether one character was added, dropped, replaced or moved. A looser match would take fields
 * such as `type` and `name` for `time`.
 */
function isTypoOf(typed: string, name: string): boolean {
  if (Math.abs(typed.length - name.length) > 1) return false
  return deletionVariants(typed).some((one) => deletionVariants(name).includes(one))
}

/** Returns the word without each of its characters in turn, and then the whole word. */
function deletionVariants(word: string): string[] {
  return Array.from({ length: word.length + 1 }, (_, i) => word.slice(0, i) + word.slice(i + 1))
}
