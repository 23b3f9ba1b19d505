// The markup in the documentation of settings.

/** Renders text between backticks as code. */
export function renderInlineCode(text: string) {
  return text.split('`').map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))
}
