// Finds calls that spread an array into a variadic built-in function, such as `push(...items)`.

/** Calls per file whose arrays are known to be short: nodes, options, columns or constants. */
export const BOUNDED_SPREADS: Readonly<Record<string, number>> = {
  'base/arrays.ts': 1,
  'protocol/schema/compare.ts': 1,
  'src/broker/controller/acls.ts': 2,
  'src/broker/partition/periodic-log-tasks.ts': 1,
  'src/broker/quotas/connection-quotas.ts': 1,
  'src/cli/kafka-tools/metadata-quorum.ts': 1,
  'src/cli/shared/arguments.ts': 1,
  'src/cli/cluster/command.ts': 1,
  'src/cli/cluster/hand-over/apache-settings.ts': 1,
  'src/cli/cluster/hand-over/command.ts': 3,
  'src/cli/cluster/start.ts': 1,
  'src/cli/start/mqtt-guard.ts': 1,
  'src/cli/start/command.ts': 1,
  'src/addons/console/page/nodes/nodes-page.tsx': 1,
  'src/addons/console/search.ts': 1,
  'src/addons/lab/disk/disk-end.ts': 1,
  'src/addons/lab/lesson.ts': 1,
  'src/addons/lab/page/log-row.tsx': 1,
  'src/addons/lab/page/log-signs.ts': 1,
  'src/addons/lab/page/nodes.tsx': 3,
  'src/addons/lab/page/player.ts': 2,
  'src/simulation/simulated-quorum.ts': 1,
  'src/simulation/simulation.ts': 1,
  'src/addons/mqtt/protocol/properties.ts': 1,
  'src/addons/registry/serde/registry-http.ts': 1,
  'src/addons/streams/dsl/k-table.ts': 1,
  'src/testing/control-port/cluster-routes.ts': 1,
  'src/testing/brokers/nodes.ts': 1,
  'storage/log/segment-recovery.ts': 1,
}

const VARIADIC =
  /(?:\.(?:push|unshift|splice|toSpliced|concat|fromCharCode|fromCodePoint)|Math\.(?:max|min))\(/g

/** `code` is source text with comments and strings blanked. */
export function countSpreadCalls(code: string): number {
  return [...code.matchAll(VARIADIC)].filter((call) => {
    let depth = 1
    for (let at = call.index + call[0].length; depth > 0 && at < code.length; at++) {
      if ('([{'.includes(code[at]!)) depth++
      else if (')]}'.includes(code[at]!)) depth--
      else if (depth === 1 && code.startsWith('...', at)) return true
    }
    return false
  }).length
}
