// Finds the mechanical mutations of a source file, and compiles them in behind switches.
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { parseAst } from 'vitest/node'

const FOLDERS = [
  'src/broker/partition',
  'src/broker/raft',
  'src/broker/coordinator/txn',
  'storage/producers',
]
const ELECTIONS = ['alter-partition', 'elections', 'eligible-leaders', 'partition-change']

/** An ordering changes only for equal operands, which is harder to notice than its negation. */
const FLIPPED = { '<': '<=', '<=': '<', '>': '>=', '>=': '>', '===': '!==', '!==': '===' } as const
export type Comparison = keyof typeof FLIPPED

interface Span {
  readonly start: number
  readonly end: number
}

type Change = Span &
  (
    | { readonly kind: 'comparison'; readonly operator: Comparison; readonly operatorAt: number }
    | { readonly kind: 'condition'; readonly forced: boolean }
    | { readonly kind: 'call' }
  )

export type Mutation = Change & {
  /** The file, the enclosing function and the change. Edits elsewhere do not affect it. */
  readonly key: string
  readonly file: string
  readonly line: number
}

type Program = ReturnType<typeof parseAst>
type Statement = Program['body'][number]
type Expression = Extract<Statement, { type: 'IfStatement' }>['test']
type Member = Extract<Expression, { superClass: unknown }>['body']['body'][number]
type Node = Program | Statement | Expression | Member

export function mutatedFiles(): string[] {
  return [
    ...FOLDERS.flatMap((folder) => readdirSync(folder).map((name) => `${folder}/${name}`)),
    ...ELECTIONS.map((name) => `src/broker/controller/${name}.ts`),
  ].filter((file) => file.endsWith('.ts') && !file.endsWith('/invariants.ts'))
}

/** Ranks by a hash of the key, so that a seed selects mostly the same mutations after an edit. */
export function sampleMutations(all: readonly Mutation[], count: number, seed: string): Mutation[] {
  const rankOf = ({ key }: Mutation) => createHash('sha256').update(`${seed} ${key}`).digest()
  const ranked = all.map((mutation) => ({ mutation, rank: rankOf(mutation) }))
  ranked.sort((a, b) => a.rank.compare(b.rank))
  return ranked.slice(0, count).map(({ mutation }) => mutation)
}

/** Returns all mutations of a file. Assertions have none, because they never fail in correct code. */
export function mutationsOf(file: string, source = readFileSync(file, 'utf8')): Mutation[] {
  const program = parseAst(source, { lang: 'ts' })
  const assertions = program.body.flatMap((node) =>
    node.type === 'ImportDeclaration' && /\/(assert|invariants)\.ts$/.test(node.source.value)
      ? node.specifiers.map(({ local }) => local.name)
      : [],
  )
  const textOf = ({ start, end }: Span) => source.slice(start, end).replaceAll(/\s+/g, ' ')
  const isAssertion = (node: Node): boolean => {
    if (node.type === 'ExpressionStatement') return isAssertion(node.expression)
    if (node.type === 'IfStatement') return !node.alternate && isAssertion(node.consequent)
    if (node.type !== 'CallExpression') return false
    const callee = textOf(node.callee)
    return assertions.includes(callee.split('.')[0]!) || callee.startsWith('this.#assert')
  }
  const mutations: Mutation[] = []
  const counts = new Map<string, number>()
  const visit = (node: Node, scope: string): void => {
    if (isAssertion(node)) return
    if (node.type === 'FunctionDeclaration' && node.id) scope = node.id.name
    if (node.type === 'MethodDefinition') scope = textOf(node.key)
    for (const change of changesOf(node, source)) {
      const name = `${file} ${scope}: ${describe(change, textOf(change))}`
      const count = (counts.get(name) ?? 0) + 1
      counts.set(name, count)
      const line = source.slice(0, change.start).split('\n').length
      mutations.push({ ...change, file, line, key: count === 1 ? name : `${name} (${count})` })
    }
    for (const child of Object.values(node).flat()) if (isNode(child)) visit(child, scope)
  }
  visit(program, 'module')
  return mutations
}

function isNode(value: unknown): value is Node {
  return typeof value === 'object' && value !== null && 'type' in value
}

function describe(change: Change, text: string): string {
  if (change.kind === 'comparison') return `use ${FLIPPED[change.operator]} in ${text}`
  if (change.kind === 'condition') return `${change.forced ? 'always' : 'never'} ${text}`
  return `drop ${text.length > 60 ? `${text.slice(0, 60)}...` : text}`
}

function changesOf(node: Node, source: string): Change[] {
  switch (node.type) {
    case 'BinaryExpression': {
      if (!(node.operator in FLIPPED)) return []
      const operator = node.operator as Comparison
      const operatorAt = source.indexOf(operator, node.left.end)
      return [{ kind: 'comparison', start: node.start, end: node.end, operator, operatorAt }]
    }
    case 'LogicalExpression':
      if (node.operator === '??') return []
      return [node.left, node.right].flatMap((side) => dropCondition(side, node.operator === '&&'))
    case 'IfStatement':
      // Without its condition, an early exit is never taken, and any other branch always is.
      return dropCondition(node.test, !exits(node.consequent))
    case 'ConditionalExpression':
      return dropCondition(node.test, false)
    case 'ExpressionStatement': {
      const { expression } = node
      const call = expression.type === 'ChainExpression' ? expression.expression : expression
      if (call.type !== 'CallExpression' || call.callee.type === 'Super') return []
      return [{ kind: 'call', start: call.start, end: call.end }]
    }
    default:
      return []
  }
}

/** A compound condition is left out, because its operands are dropped one by one. */
function dropCondition(node: Expression, forced: boolean): Change[] {
  if (node.type === 'LogicalExpression' && node.operator !== '??') return []
  return [{ kind: 'condition', start: node.start, end: node.end, forced }]
}

function exits(node: Statement): boolean {
  if (node.type === 'BlockStatement') return node.body.some(exits)
  return /^(Return|Throw|Break|Continue)Statement$/.test(node.type)
}

/** Routes each mutated expression through the global `mutationSwitches` (see switches.ts). */
export function instrument(source: string, mutations: readonly Mutation[]): string {
  // Outer expressions come first. A condition encloses a comparison that has the same span.
  const depth = ({ kind }: Mutation) => Number(kind === 'comparison')
  const pending = mutations.toSorted(
    (a, b) => a.start - b.start || b.end - a.end || depth(a) - depth(b),
  )
  const render = (start: number, end: number): string => {
    let text = ''
    while (pending[0] !== undefined && pending[0].start < end) {
      const mutation = pending.shift()!
      text += `${source.slice(start, mutation.start)}mutationSwitches.${switchOf(mutation)}`
      start = mutation.end
    }
    return text + source.slice(start, end)
  }
  const switchOf = (mutation: Mutation): string => {
    const { start, end } = mutation
    const key = JSON.stringify(mutation.key)
    if (mutation.kind === 'call') return `applies(${key}) || ${render(start, end)}`
    if (mutation.kind === 'condition')
      return `force(${key}, ${render(start, end)}, ${mutation.forced})`
    const { operator, operatorAt } = mutation
    const left = render(start, operatorAt)
    return `compare(${key}, ${left}, '${operator}', ${render(operatorAt + operator.length, end)})`
  }
  return render(0, source.length)
}
