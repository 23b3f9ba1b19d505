// Runs several callback-based operations concurrently and collects their results in the original
// order, like Promise.all. An operation may complete synchronously.

export type AsyncOperation<Result> = (onResult: (result: Result) => void) => void

/** Calls `all` once with all results, or immediately if there are no operations. */
export function gather<Result>(
  operations: readonly AsyncOperation<Result>[],
  all: (results: readonly Result[]) => void,
): void {
  const results: Result[] = []
  let open = operations.length
  if (open === 0) return all([])
  operations.forEach((start, i) =>
    start((result) => {
      results[i] = result
      if (--open === 0) all(results)
    }),
  )
}
