// The Timeline page.

export function TimelinePage(_: { readonly query: URLSearchParams }) {
  return <h1>Timeline</h1>
}
