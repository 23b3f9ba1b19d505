// Checks whether an Avro reader schema can read data written with a writer schema. It follows
// "Schema Resolution" in the specification and gives the same results as Apache Avro's
// SchemaCompatibility.
import { ownValue } from '../../../../../base/own-value.ts'
import type { Mismatch, Incompatibility, ComparisonLabels } from '../comparison.ts'
import { addNestedMismatches, asIncompatibilities, WorkBudget } from '../comparison.ts'
import { truncateText } from '../errors.ts'
import type { AvroEnum, AvroNamed, AvroRecord, AvroType, AvroUnion } from './schema.ts'
import { branchName, isNamed } from './schema.ts'

export function avroIncompatibilities(
  reader: AvroType,
  writer: AvroType,
  sides: ComparisonLabels,
): Incompatibility[] {
  const found = new Comparison(sides).compare(reader, writer)
  return asIncompatibilities(isNamed(reader) ? reader.name : 'value', found)
}

export function promotes(written: AvroType['kind'], read: AvroType['kind']): boolean {
  return ownValue(PROMOTIONS, read)?.includes(written) === true
}

/** For each reader type, the writer types that can be promoted to it. */
const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
}
const NONE: readonly Mismatch[] = []

class Comparison {
  readonly #labels: ComparisonLabels
  readonly #budget = new WorkBudget()
  readonly #results = new Map<AvroNamed, Map<AvroNamed, readonly Mismatch[]>>()
  readonly #unions = new Map<AvroUnion, Map<string, AvroType[]>>()

  constructor(sides: ComparisonLabels) {
    this.#labels = sides
  }

  compare(reader: AvroType, writer: AvroType): readonly Mismatch[] {
    return this.#budget.descend(() => {
      const found: Mismatch[] = []
      if (writer.kind === 'union') {
        for (const branch of writer.branches)
          addNestedMismatches(found, '', this.compare(reader, branch))
      } else if (reader.kind === 'union') return this.#intoUnion(reader, writer)
      else if (reader.kind === 'array' && writer.kind === 'array') {
        addNestedMismatches(found, '[]', this.compare(reader.items, writer.items))
      } else if (reader.kind === 'map' && writer.kind === 'map') {
        addNestedMismatches(found, '{}', this.compare(reader.values, writer.values))
      } else if (reader.kind !== writer.kind) {
        if (promotes(writer.kind, reader.kind)) return NONE
        return [this.#difference('TYPE_MISMATCH', 'is', label(reader), label(writer))]
      } else if (isNamed(reader) && isNamed(writer)) return this.#compareOnce(reader, writer)
      return found
    })
  }

  #intoUnion(reader: AvroUnion, writer: AvroType): readonly Mismatch[] {
    const index = this.#indexOf(reader)
    const keys = isNamed(writer) ? new Set([writer.name, writer.fullName]) : ['']
    let nearest: readonly Mismatch[] | undefined
    for (const branch of [...keys].flatMap((key) => index.get(key) ?? [])) {
      const found = this.compare(branch, writer)
      if (found.length === 0) return NONE
      if (branch.kind === writer.kind) nearest ??= found
    }
    // A branch with the same kind and name gives the most precise error, because it names the
    // incompatible field.
    if (nearest !== undefined) return nearest
    const { reader: reading, writer: writing } = this.#labels
    const detail = `can be ${label(writer)} in ${writing}, but the union in ${reading} has no matching branch`
    return [{ code: 'MISSING_UNION_BRANCH', path: '', detail }]
  }

  /**
   * Indexes the branches of a union: named types by name and aliases, and all others under the
   * empty string.
   */
  #indexOf(union: AvroUnion): ReadonlyMap<string, readonly AvroType[]> {
    let index = this.#unions.get(union)
    if (index !== undefined) return index
    index = new Map()
    for (const branch of union.branches) {
      for (const key of isNamed(branch) ? [branch.name, ...branch.aliases] : ['']) {
        this.#budget.spend(1)
        if (index.get(key)?.push(branch) === undefined) index.set(key, [branch])
      }
    }
    this.#unions.set(union, index)
    return index
  }

  /**
   * Compares each pair of named types only once. A recursive reference to a pair that is still
   * being compared counts as compatible.
   */
  #compareOnce(reader: AvroNamed, writer: AvroNamed): readonly Mismatch[] {
    const ofReader = this.#results.get(reader) ?? new Map<AvroNamed, readonly Mismatch[]>()
    this.#results.set(reader, ofReader)
    if (!ofReader.has(writer)) {
      ofReader.set(writer, NONE)
      ofReader.set(writer, this.#named(reader, writer))
    }
    const found = ofReader.get(writer)!
    this.#budget.spend(found.length)
    return found
  }

  #named(reader: AvroNamed, writer: AvroNamed): Mismatch[] {
    const found: Mismatch[] = []
    this.#budget.spend(reader.aliases.length)
    if (reader.name !== writer.name && !reader.aliases.includes(writer.fullName)) {
      found.push(this.#difference('NAME_MISMATCH', 'is named', reader.fullName, writer.fullName))
    }
    if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.size !== writer.size) {
      found.push(
        this.#difference('FIXED_SIZE_MISMATCH', 'has', `${reader.size} bytes`, `${writer.size}`),
      )
    }
    if (reader.kind === 'enum' && writer.kind === 'enum') this.#symbols(reader, writer, found)
    if (reader.kind === 'record' && writer.kind === 'record') this.#fields(reader, writer, found)
    return found
  }

  #symbols(reader: AvroEnum, writer: AvroEnum, found: Mismatch[]): void {
    this.#budget.spend(writer.symbols.length)
    const missing = writer.symbols.filter((symbol) => !reader.indexes.has(symbol))
    if (missing.length === 0 || reader.default !== undefined) return
    const detail =
      `can be ${truncateText(missing.join(', '))} in ${this.#labels.writer}, but the enum in ` +
      `${this.#labels.reader} lacks these symbols and has no default`
    found.push({ code: 'MISSING_ENUM_SYMBOLS', path: '', detail })
  }

  #fields(reader: AvroRecord, writer: AvroRecord, found: Mismatch[]): void {
    const { reader: reading, writer: writing } = this.#labels
    for (const field of reader.fields.values()) {
      this.#budget.spend(1 + field.aliases.length)
      const step = `.${field.name}`
      const names =
        field.aliases.length > 0 ? new Set([field.name, ...field.aliases]) : [field.name]
      const [written, second] = [...names].flatMap((name) => writer.fields.get(name) ?? [])
      if (written === undefined) {
        if (field.default !== undefined) continue
        const detail = `has no default in ${reading} and is missing from ${writing}`
        addNestedMismatches(found, step, [
          { code: 'READER_FIELD_MISSING_DEFAULT_VALUE', path: '', detail },
        ])
      } else if (second !== undefined) {
        const detail =
          `matches two fields in ${writing} through its aliases: ${written.name} and ` + second.name
        addNestedMismatches(found, step, [{ code: 'NAME_MISMATCH', path: '', detail }])
      } else addNestedMismatches(found, step, this.compare(field.type, written.type))
    }
  }

  #difference(code: string, verb: string, read: string, written: string): Mismatch {
    const { reader, writer } = this.#labels
    return { code, path: '', detail: `${verb} ${read} in ${reader} and ${written} in ${writer}` }
  }
}

function label(type: AvroType): string {
  return isNamed(type) ? `${type.kind} ${type.fullName}` : branchName(type)
}
