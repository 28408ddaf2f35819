// How tests find elements as a reader does: by what is visible, and by its words.
(() => {
  const words = s => (s || '').replace(/\s+/g, ' ').trim()
  const visible = e => e.checkVisibility({ visibilityProperty: true }) && e.getClientRects().length > 0
  const label = e => words(e.getAttribute('aria-label') || [...e.labels || []].map(l => l.innerText).join(' '))
  const says = (e, text) => words(e.innerText).includes(text) || label(e).includes(text) || words(e.title).includes(text)
  const find = (selector, text) => [...document.querySelectorAll(selector)].find(e => visible(e) && says(e, text))

  // Where to put the pointer, once nothing covers the element and it accepts clicks.
  const point = e => {
    if (!e || e.matches('[data-moving]')) return null
    e.scrollIntoViewIfNeeded()
    const r = e.getClientRects()[0]
    const x = (Math.max(r.left, 0) + Math.min(r.right, innerWidth)) / 2
    const y = (Math.max(r.top, 0) + Math.min(r.bottom, innerHeight)) / 2
    const top = document.elementFromPoint(x, y)
    return e.contains(top) || e.control?.contains(top) ? { x, y } : null
  }

  return {
    here: () => document.readyState === 'complete' ? location.pathname.replace(document.documentElement.dataset.root ?? '/', '/') + location.search : '',
    sees: (selector, text) => !!find(selector, text),
    text: selector => words(document.querySelector(selector)?.innerText),
    count: selector => [...document.querySelectorAll(selector)].filter(visible).length,
    overflow: () => document.documentElement.scrollWidth - document.documentElement.clientWidth,
    // The pairs of texts in the page's main part whose lines cover each other. A panel or a toast may cover the page.
    overlaps: () => {
      if (document.fonts.status !== 'loaded') return null
      const lines = [], found = []
      const texts = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT)
      while (texts.nextNode()) {
        const node = texts.currentNode, parent = node.parentElement
        const isUnseen = !visible(parent) || parent.closest('.sr, .toast, .panel, thead, option, textarea')
        if (isUnseen || !words(node.data)) continue
        const range = new Range()
        range.selectNode(node)
        for (const box of range.getClientRects()) lines.push({ node, box })
      }
      const shared = (a, b, from, to) => Math.min(a[to], b[to]) - Math.max(a[from], b[from])
      lines.forEach((a, i) => {
        for (const b of lines.slice(i + 1)) {
          const covers = shared(a.box, b.box, 'left', 'right') > 1 && shared(a.box, b.box, 'top', 'bottom') > 1
          if (covers && a.node !== b.node) found.push(`“${words(a.node.data)}” and “${words(b.node.data)}”`)
        }
      })
      return found
    },
    point: (selector, text) => point(find(selector, text)),
    // Like point, once the page has its final layout and has noticed the pointer on the element.
    hovered: (selector, text) => {
      const loaded = document.readyState === 'complete' && document.fonts.status === 'loaded'
      const e = find(selector, text)
      const underPointer = e?.matches(':hover') || e?.control?.matches(':hover')
      return loaded && underPointer ? point(e) : null
    },
    focused: (selector, text) => {
      const e = document.activeElement
      return e.matches(selector) && says(e, text)
    },
    // Puts the focus into the field with this label and selects what it contains.
    field: name => {
      const fields = [...document.querySelectorAll('input, textarea, select')].filter(e => visible(e) && !e.disabled)
      const e = fields.find(e => label(e) === name) || fields.find(e => label(e).startsWith(name))
      if (!e) return null
      e.scrollIntoViewIfNeeded()
      e.focus()
      e.select?.()
      return e.localName
    },
    asksBeforeLeaving: () => !dispatchEvent(new Event('beforeunload', { cancelable: true })),
    title: () => document.title,
    visibility: () => document.visibilityState,
    notifications: () => window.notified.map(({ title, body, visibility }) => ({ title, body, visibility })),
    // Picks the option with this text from the menu with this label, or else the first that begins with the text.
    choose(name, text) {
      if (document.readyState !== 'complete') return false // until then, the page's scripts may not be listening
      if (this.field(name) !== 'select') return false
      const menu = document.activeElement
      const options = [...menu.options].filter(o => !o.disabled && !o.hidden && words(o.text).startsWith(text))
      const option = options.find(o => words(o.text) === text) ?? options[0]
      if (!option) return false
      if (option.selected) return true
      option.selected = true
      for (const type of ['input', 'change']) menu.dispatchEvent(new Event(type, { bubbles: true }))
      return true
    },
  }
})()
