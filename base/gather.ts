// Runs several callback-based operations concurrently and collects their results in the original
// order, like Promise.all. An operation may complete synchronously.

export type Question<Answer> = (answered: (answer: Answer) => void) => void

/** Calls `all` once with all results, or immediately if there are no operations. */
export function gather<Answer>(
  questions: readonly Question<Answer>[],
  all: (answers: readonly Answer[]) => void,
): void {
  const answers: Answer[] = []
  let open = questions.length
  if (open === 0) return all([])
  questions.forEach((ask, i) =>
    ask((answer) => {
      answers[i] = answer
      if (--open === 0) all(answers)
    }),
  )
}
