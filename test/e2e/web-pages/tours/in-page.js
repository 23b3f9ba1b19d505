// Runs in every page of a tour, before the page's own scripts. It logs an error if a missing value
// is ever displayed or a style is invalid, and gives audit.ts the global `audit`.
;(() => {
  const MISSING_VALUE = /\b(undefined|NaN|Infinity|Invalid Date)\b|\[object \w+\]|^null$/
  /** Black on white is 21. This finds unreadable text, and axe has the stricter limits. */
  const MIN_CONTRAST = 1.5

  new MutationObserver((changes) => {
    for (const { type, target, attributeName, addedNodes } of changes) {
      if (type === 'attributes') checkText(target.getAttribute(attributeName) ?? '', target)
      else for (const node of type === 'childList' ? addedNodes : [target]) checkNode(node)
    }
  }).observe(document, { subtree: true, childList: true, characterData: true, attributes: true })

  // A browser ignores an invalid value that a script assigns to a style, and reports nothing.
  for (const { prototype } of [HTMLElement, SVGElement]) {
    const own = Object.getOwnPropertyDescriptor(prototype, 'style')
    Object.defineProperty(prototype, 'style', {
      ...own,
      get() {
        return checkedStyle(own.get.call(this))
      },
    })
  }

  function checkedStyle(style) {
    return new Proxy(style, {
      get: (_, name) => (typeof style[name] === 'function' ? style[name].bind(style) : style[name]),
      set(_, name, value) {
        const property = name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
        if (name !== 'cssText' && value && !CSS.supports(property, value)) {
          console.error(`Invalid style ${property}: ${value}`)
        }
        return Reflect.set(style, name, value)
      },
    })
  }

  function checkNode(node) {
    if (['SCRIPT', 'STYLE'].includes(node.parentNode?.nodeName)) return
    if (node.nodeType === Node.TEXT_NODE) checkText(node.data, node.parentElement)
    for (const { value } of node.attributes ?? []) checkText(value, node)
    for (const child of node.childNodes) checkNode(child)
  }

  function checkText(text, element) {
    // The console marks a null key or value of a record.
    if (text === 'null' && element?.matches('.brief.none, .content .badge')) return
    if (MISSING_VALUE.test(text)) console.error(`A value is missing in ${describe(element)}`)
  }

  function describe(element) {
    return element?.outerHTML.slice(0, 200)
  }

  function visible(selector) {
    return [...document.querySelectorAll(selector)].filter((element) =>
      element.checkVisibility({ opacityProperty: true, visibilityProperty: true }),
    )
  }

  function contentDefects() {
    const hasName = (one) => one.textContent.trim() || one.ariaLabel || one.title
    const named = (defect, elements) => elements.map((one) => `${defect}: ${describe(one)}`)
    return [
      ...(document.title.trim() === '' ? ['The page has no title'] : []),
      ...(visible('h1').length === 0 ? ['The page has no heading'] : []),
      ...named(
        'No text',
        visible('a, button, h1, h2, h3').filter((one) => !hasName(one)),
      ),
      ...named('No target', visible('a:not([href]), a[href=""]')),
      ...named(
        'Broken image',
        visible('img').filter((one) => one.naturalWidth === 0),
      ),
      ...named(
        'Drawing without a size',
        visible('svg:has(> :not(marker, defs)), canvas').filter(isCollapsed),
      ),
      ...named(
        'Error message',
        visible('[role=alert]').filter((one) => one.textContent.trim()),
      ),
    ]
  }

  function isCollapsed(element) {
    const { width, height } = element.getBoundingClientRect()
    return width === 0 || height === 0
  }

  function overflow() {
    const { scrollWidth, clientWidth } = document.documentElement
    return scrollWidth > clientWidth ? [`${scrollWidth} pixels wide in ${clientWidth}`] : []
  }

  /** Finds texts that are printed over each other. A panel or dialog may cover other text. */
  function overlappingTexts() {
    const lines = visible('body *').flatMap(linesOf)
    const found = lines.flatMap((line, index) =>
      lines
        .slice(index + 1)
        .filter((other) => line.node !== other.node && overlap(line.box, other.box))
        .filter((other) => !isOnCover(line.node, other.node) && !isOnCover(other.node, line.node))
        .map((other) => `Overlap: "${line.node.data.trim()}" and "${other.node.data.trim()}"`),
    )
    return [...new Set(found)]
  }

  /** Returns the visible part of each line of the element's own text. */
  function linesOf(element) {
    const texts = [...element.childNodes].filter(
      (node) => node.nodeType === Node.TEXT_NODE && node.data.trim(),
    )
    return texts.flatMap((node) => {
      const range = new Range()
      range.selectNodeContents(node)
      return [...range.getClientRects()].map((box) => ({ node, box: clipped(box, element) }))
    })
  }

  function clipped({ left, right, top, height }, element) {
    // A line's box is taller than its characters, so only its middle half counts.
    const box = { left, right, top: top + height / 4, bottom: top + (height * 3) / 4 }
    for (let one = element; one !== document.body; one = one.parentElement) {
      const { overflow, position, display } = getComputedStyle(one)
      if (overflow !== 'visible' && !['inline', 'contents'].includes(display)) {
        Object.assign(box, intersection(box, one.getBoundingClientRect()))
      }
      if (position === 'fixed') break
    }
    return box
  }

  function intersection(a, b) {
    return {
      left: Math.max(a.left, b.left),
      right: Math.min(a.right, b.right),
      top: Math.max(a.top, b.top),
      bottom: Math.min(a.bottom, b.bottom),
    }
  }

  function overlap(a, b) {
    const { left, right, top, bottom } = intersection(a, b)
    return right - left > 1 && bottom - top > 1
  }

  /** Checks if `node` is in a positioned, opaque element that does not contain `other`. */
  function isOnCover(node, other) {
    for (let one = node.parentElement; !one.contains(other); one = one.parentElement) {
      const { position, backgroundColor: color } = getComputedStyle(one)
      const isOpaque = paint(['white', color]) === paint(['black', color])
      // A marker on a map has its label on a circle.
      if ((position !== 'static' && isOpaque) || one.matches('g:has(> circle)')) return true
    }
    return false
  }

  /** Returns a table's rows by column heading. Headings lose their tooltips and sort arrows. */
  function rowsOf(table) {
    const cellsOf = (row) => [...row.querySelectorAll('th, td, [role=columnheader], [role=cell]')]
    const [head, ...rows] = [...table.querySelectorAll('tr, [role=row]')].map(cellsOf)
    const squeezed = (text) => text.replaceAll(/\s+/g, ' ').trim()
    const headings = (head ?? []).map((cell) => {
      const tooltip = cell.querySelector('[role=tooltip]')?.textContent ?? ''
      return squeezed(cell.textContent.replace(tooltip, '').replace(/[↑↓▲▼▴▾]/, ''))
    })
    return rows.map((cells) =>
      Object.fromEntries(cells.map((cell, at) => [headings[at], squeezed(cell.innerText)])),
    )
  }

  function unreadableTexts() {
    const hasText = ({ childNodes }) =>
      [...childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim())
    return visible('body :not(svg *, option, :disabled)')
      .filter((element) => hasText(element) && contrastOf(element) < MIN_CONTRAST)
      .map((element) => `Unreadable: ${describe(element)}`)
  }

  const canvas = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true })

  /** Paints the backgrounds from the root inwards, because a color may be translucent. */
  function contrastOf(element) {
    const layers = []
    for (let one = element; one; one = one.parentElement) {
      layers.unshift(getComputedStyle(one).backgroundColor)
    }
    const ground = paint(['white', ...layers])
    const text = paint([getComputedStyle(element).color])
    return (Math.max(ground, text) + 0.05) / (Math.min(ground, text) + 0.05)
  }

  /** Returns the relative luminance of the result. */
  function paint(colors) {
    for (const color of colors) {
      canvas.fillStyle = color
      canvas.fillRect(0, 0, 1, 1)
    }
    const [red, green, blue] = [...canvas.getImageData(0, 0, 1, 1).data].map(
      (value) => (value / 255) ** 2.2,
    )
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue
  }

  /** Omits nested rules, which is what the rules after a missing brace become. */
  function selectors() {
    return [...document.styleSheets]
      .filter((sheet) => !sheet.disabled && matchMedia(sheet.media.mediaText).matches)
      .flatMap((sheet) => [...sheet.cssRules].map((rule) => rule.selectorText ?? ''))
  }

  const links = () => visible('a[href]').map((a) => new URL(a.getAttribute('href'), location).href)

  function scrollers() {
    return visible('main *').filter((element) => {
      const overflows = element.scrollHeight > element.clientHeight + 3
      return overflows && /auto|scroll/.test(getComputedStyle(element).overflowY)
    })
  }

  /** Returns whether the view has anything to scroll. */
  function scrollHalfway() {
    const all = scrollers()
    for (const one of all) one.scrollTop = Math.floor((one.scrollHeight - one.clientHeight) / 2)
    return all.length > 0
  }

  function place() {
    return {
      scrolled: scrollers()
        .filter(({ scrollTop }) => scrollTop > 0)
        .map(({ className, scrollTop }) => `${className} at ${scrollTop}`),
      open: visible('main details[open] > summary').map(({ textContent }) => textContent),
      fields: visible('main :is(input, select)').map(({ value, checked }) => checked || value),
    }
  }

  /** Counts the clicks that reach a button, and keeps them from having any effect. */
  function countClicks(button) {
    let count = 0
    const onClick = (event) => {
      if (!event.defaultPrevented) count++
      event.preventDefault()
      event.stopImmediatePropagation()
    }
    button.addEventListener('click', onClick, { capture: true })
    return {
      take() {
        const taken = count
        count = 0
        return taken
      },
      stop: () => button.removeEventListener('click', onClick, { capture: true }),
    }
  }

  /** Sends the events of Safari on iOS, which numbers both taps as first clicks. */
  function doubleTap(button) {
    const { x, y, width, height } = button.getBoundingClientRect()
    const at = { clientX: x + width / 2, clientY: y + height / 2, bubbles: true, cancelable: true }
    const tap = () => [
      ...['pointerdown', 'pointerup'].map(
        (type) => new PointerEvent(type, { ...at, pointerType: 'touch' }),
      ),
      ...['mousedown', 'mouseup', 'click'].map(
        (type) => new MouseEvent(type, { ...at, detail: 1 }),
      ),
    ]
    for (const event of [...tap(), ...tap()]) button.dispatchEvent(event)
  }

  globalThis.audit = {
    scrollHalfway,
    place,
    countClicks,
    doubleTap,
    contentDefects,
    overflow,
    overlappingTexts,
    unreadableTexts,
    rowsOf,
    selectors,
    links,
  }
})()
