// Mutations that no test can catch, because they do not change behaviour. The keys are those that
// mutate.ts prints, and the values give the reason.

const BY_FILE: Record<string, Record<string, string>> = {}

export const equivalents: ReadonlyMap<string, string> = new Map(
  Object.entries(BY_FILE).flatMap(([file, reasons]) =>
    Object.entries(reasons).map(([change, reason]) => [`${file} ${change}`, reason] as const),
  ),
)
