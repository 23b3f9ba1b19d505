// The Samsa logo.

export function Beetle() {
  return (
    <svg width="18" height="18" viewBox="0 0 18 18" aria-hidden="true">
      <path d="M5 4 3 2m10 2 2-2M4 9H1m13 0h3M5 13l-2 3m10-3 2 3" stroke="currentColor" />
      <ellipse cx="9" cy="10" rx="5" ry="6.5" fill="currentColor" />
      <path d="M9 5v11M4.5 7.5h9" stroke="var(--sunken)" />
    </svg>
  )
}
