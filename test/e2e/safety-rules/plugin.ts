// A Vite plugin that disables one rule in the source under test. BROKEN_RULE is the rule's index in
// rules.ts.
import path from 'node:path'
import type { Plugin } from 'vitest/config'
import { rules } from './rules.ts'

export function brokenRule(place: string | undefined): Plugin[] {
  const rule = place === undefined ? undefined : rules[Number(place)]
  if (rule === undefined) return []
  const file = path.resolve(rule.file)
  return [
    {
      name: 'broken rule',
      enforce: 'pre',
      transform: (source, id) => (id === file ? source.replace(rule.text, rule.broken) : null),
    },
  ]
}
