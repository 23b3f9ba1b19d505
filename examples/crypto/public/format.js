// Formats the numbers of the page.

export function money(price) {
  const digits =
    price < 10
      ? { minimumSignificantDigits: 4, maximumSignificantDigits: 4 }
      : { minimumFractionDigits: 2, maximumFractionDigits: 2 }
  return price.toLocaleString('en-US', digits)
}

export function percent(share) {
  return `${(share * 100).toFixed(3)} %`
}
