// Keeps an open page up to date (live.go has the events). Elements are swapped as a whole, and what
// the reader is doing stays as it is: a card that is dragged, an open menu, a text that is typed.
'use strict'
{
  const body = document.body, sign = document.querySelector('.live')
  const byID = id => document.getElementById(id)
  const column = id => document.querySelector(`.col[data-column="${CSS.escape(id)}"]`)
  let source, stream = body.dataset.stream, updated = new Date(), lost, resting, onDuty, missed

  // inUse reports whether replacing an element would end a drag, a request, an open menu, a click that has begun, or an
  // edit. An edit keeps the version that it began with, and saving it shows what has changed since.
  function inUse(e) {
    const isDragging = document.querySelector('.dragging')
    const hasMenu = e?.matches('[data-menu]') || e?.querySelector(':popover-open')
    const isPressed = e?.querySelector('button:active, a:active:hover') // a link can stay active after a drag
    const isEdited = e?.querySelector('[name=began], .comment :is([role=alert], [aria-invalid])')
    return Boolean(isDragging || e?.matches('[aria-busy]') || hasMenu || isPressed || isEdited)
  }

  // While the reader is busy with an element, its latest change waits.
  const waiting = new Map()
  function put(key, element, change) {
    if (inUse(element())) waiting.set(key, [element, change])
    else { waiting.delete(key); change(element()) }
  }
  const rest = () => { for (const [key, [element, change]] of [...waiting]) put(key, element, change) }
  for (const event of ['dragend', 'toggle']) document.addEventListener(event, () => setTimeout(rest), true)
  setInterval(rest, 1000)

  // swap puts fresh in the place of old, and keeps what the reader opened, typed, scrolled to or
  // has the focus on.
  function swap(old, fresh) {
    keepPlaces(old, fresh)
    keepKeys(old, fresh)
    times(fresh)
    times(old)
    if (old.isEqualNode(fresh)) return old
    const same = selector => [...old.querySelectorAll(selector)].map((e, i) => [e, e.id && fresh.querySelector('#' + CSS.escape(e.id)) || fresh.querySelectorAll(selector)[i]])
    const nameOf = details => details.id || details.querySelector('summary')?.textContent
    for (const [was, is] of same('details')) if (is && nameOf(is) === nameOf(was)) is.open = was.open
    for (const was of old.querySelectorAll(':is(input, textarea, select)[name]')) {
      const box = was.type === 'checkbox' || was.type === 'radio'
      const is = [...fresh.querySelectorAll('input, textarea, select')].find(e => e.name === was.name && (!box || e.value === was.value))
      if (is && was.autocomplete === 'off') is.autocomplete = 'off' // drafts.js sets it for a comment that is on its way
      if (is && box) is.checked = was.checked
      else if (is && was.value !== (was.defaultValue ?? is.value)) is.value = was.value
      else if (!is && was.matches('textarea') && was.value !== was.defaultValue) fresh.append(rescued(was))
    }
    const focus = same('a, button, input, textarea, select, summary, [tabindex]').find(([was]) => was === document.activeElement)
    if (focus) focus[1] = counterpart(...focus, fresh)
    const [top, selection] = [old.scrollTop, focus && [focus[0].selectionStart, focus[0].selectionEnd]]
    old.replaceWith(fresh)
    fresh.scrollTop = top
    if (focus?.[1]) {
      focus[1].focus({ preventScroll: true })
      if (selection[0] != null) focus[1].setSelectionRange(...selection)
    }
    return fresh
  }

  // rescued returns a text whose field is gone, such as the answer to a question that someone else has answered.
  function rescued({ name, value }) {
    const label = Object.assign(document.createElement('label'), { className: 'field rescued' })
    label.append('Your text was not sent, and its form is gone', Object.assign(document.createElement('textarea'), { name, value, readOnly: true }))
    return label
  }

  // keepKeys gives fresh forms the key of the old ones, so that an update between two clicks can't make a form act twice.
  function keepKeys(old, fresh) {
    const key = old.querySelector('[name=form-key]')?.value
    if (key) for (const field of fresh.querySelectorAll('[name=form-key]')) field.value = key
  }

  // counterpart returns the element that inherits the focus. It never passes to the controls of another request.
  function counterpart(was, is, fresh) {
    if (decides(was)) return decidingButtons(fresh).find(button => meaningOf(button) === meaningOf(was))
    const alike = is && is.id === was.id && is.localName === was.localName
    return alike && !decides(is) ? is : null
  }

  function parse(html) {
    const t = document.createElement('template')
    t.innerHTML = html
    return t.content.firstElementChild
  }

  // A card's place is by position, then by id. Keep the exceptions in step with boardorder.go.
  const byPosition = (a, b) => (a.dataset.position < b.dataset.position ? -1 : a.dataset.position > b.dataset.position ? 1 : a.id < b.id ? -1 : 1)
  function order(col, a, b) {
    const lead = 'long' in col.dataset ? ('active' in b.dataset) - ('active' in a.dataset) : 0
    return lead || ('terminal' in col.dataset ? byPosition(b, a) : byPosition(a, b))
  }
  function card(old, { column: to, html }) {
    const list = html && column(to)?.querySelector('.cards')
    if (html && !list && byID('board')) lists() // a new column
    if (!list) return old?.remove()
    let fresh = parse(html)
    if (old) {
      fresh.classList.toggle('open', old.classList.contains('open'))
      fresh.hidden = old.hidden
      fresh = swap(old, fresh)
    }
    const next = [...list.children].find(c => c !== fresh && c.matches('.card') && order(column(to), fresh, c) < 0) ?? null
    if (fresh.parentNode === list && fresh.nextElementSibling === next) return
    const focus = fresh.contains(document.activeElement) && document.activeElement
    list.insertBefore(fresh, next)
    times(fresh)
    if (focus) focus.focus({ preventScroll: true })
  }

  // read reads the page again and takes over what differs. Of a panel that changes often, that is
  // the panel alone.
  async function read(only) {
    const answer = await fetch(location.href)
    if (new URL(answer.url).pathname === root + 'sign-in') {
      signedOut()
      throw new Error(401)
    }
    signedIn()
    if (!answer.ok) throw new Error(answer.status)
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html')
    for (const fresh of page.querySelectorAll(only ?? '#panel, #sweeps, [data-live][id]')) {
      put(fresh.id, () => byID(fresh.id), old => { if (old) guarded(() => swap(old, document.adoptNode(fresh))) })
    }
    if (only) return
    showCount(page.getElementById('attention').textContent)
    const columns = d => [...d.querySelectorAll('.col')].map(c => c.dataset.column).join()
    otherColumns = columns(page) !== columns(document)
    if (showColumns()) return
    stream = page.body.dataset.stream
    for (const col of page.querySelectorAll('.col')) {
      head({ id: col.dataset.column, html: col.querySelector('header').outerHTML })
      for (const c of col.querySelectorAll('.card')) place({ id: c.id, column: col.dataset.column, html: c.outerHTML })
    }
    for (const c of document.querySelectorAll('.card')) if (!page.getElementById(c.id)) place({ id: c.id })
  }

  // showColumns reloads a board whose columns have changed, as soon as the reader would lose nothing.
  let otherColumns = false
  function showColumns() {
    if (!otherColumns || typing() || inUse(body)) return false
    otherColumns = false
    location.reload()
    return true
  }
  setInterval(showColumns, 1000)

  const place = c => put(c.id, () => byID(c.id), old => card(old, c))
  // board.js reads a card that it has moved, because the stream may be off. A change that waits is at least as new.
  document.addEventListener('moved', ({ detail: { id, html } }) => {
    if (!waiting.has(id)) put(id, () => byID(id), old => { if (old) swap(old, parse(html)) })
  })
  const head = c => put('column ' + c.id, () => column(c.id)?.querySelector('header'), old => { if (old) swap(old, parse(c.html)) })

  // often calls f now or soon, at most once in ms, and once more after the latest call. If the server
  // is busy, it tries again.
  function often(f, ms) {
    let due = 0, timer
    const call = () => {
      clearTimeout(timer)
      timer = setTimeout(() => {
        due = Date.now() + ms * (1 + Math.random())
        f().catch(e => { if (!(e.message < 429)) call() })
      }, Math.max(100, due - Date.now()))
    }
    return call
  }
  const panel = often(() => read('#panel'), 1000), lists = often(() => read(), 3000)
  setInterval(() => { if (!document.hidden && document.querySelector('[data-grows]')) lists() }, 5000) // a log grows without events
  // A board's bulk work is read by itself, because that costs much less than the board.
  const sweeps = often(async () => {
    if (!byID('sweeps')) return
    const answer = await fetch(byID('sweeps').dataset.from)
    if (!answer.ok || answer.redirected) throw new Error(answer.status)
    const fresh = parse(await answer.text())
    put('sweeps', () => byID('sweeps'), old => swap(old, fresh))
  }, 2000)
  setInterval(() => { if (!document.hidden && byID('sweeps')?.firstElementChild) sweeps() }, 5000) // a pause has no event
  document.addEventListener('decided', () => read().catch(lists))

  function open() {
    close()
    source = new EventSource(stream)
    const on = (event, f) => source.addEventListener(event, e => { updated = new Date(); f(e.data && JSON.parse(e.data)) })
    source.onopen = () => {
      lost = null
      say()
      if (!stream.includes('after=')) lists() // something may have changed since the page was made
      if (notifying()) askForAttention()
      calm = setTimeout(() => { patience = 1000 }, 10_000)
    }
    source.onerror = () => { close(); again() }
    on('card', place)
    on('column', head)
    on('sums', ({ html }) => document.querySelector('.sums')?.replaceWith(parse(html)))
    on('attention', attention)
    on('reload', () => { close(); again() })
    on('change', cards => {
      if (document.hidden) return missed = true
      if (cards.includes(byID('panel')?.dataset.card)) panel()
      if (document.querySelector('[data-live]')) lists()
      sweeps()
    })
  }
  function close() { source?.close(); source = null; clearTimeout(calm) }

  // again reads what was missed, and then follows the page anew. It waits longer each time, until a
  // stream has lived for some seconds.
  let patience = 1000, calm
  function again(ms = patience * (1 + Math.random())) {
    patience = Math.min(2 * patience, 60_000)
    lost ??= Date.now()
    setTimeout(say, 1500)
    clearTimeout(resting)
    resting = setTimeout(() => read().then(() => { if (onDuty || !document.hidden) open() }, () => again(5000)), ms)
  }

  // say tells how fresh the page is.
  function say() {
    if (!sign) return
    const gone = lost ? Date.now() - lost : 0
    sign.hidden = false
    sign.classList.toggle('off', gone > 1000)
    if (gone > 30_000) sign.replaceChildren(`Last updated ${clock(updated)}. `, Object.assign(document.createElement('a'), { href: '', textContent: 'Reload' }))
    else sign.textContent = gone > 1000 ? 'Reconnecting' : 'Live'
  }
  setInterval(() => lost && say(), 5000)

  // A browser has six connections to a server, so hidden pages give theirs back, except the one that holds a lock.
  // Its stream brings notifications at once: browsers delay the timers of a hidden page, but not its events.
  document.addEventListener('visibilitychange', () => {
    clearTimeout(leaving)
    if (document.hidden) leaving = setTimeout(leave, 5000)
    else if (!source || missed) { missed = false; again(0) }
  })
  let leaving
  function leave() {
    if (onDuty) return
    clearTimeout(resting)
    close()
  }
  navigator.locks?.request('stream', () => new Promise(() => {
    onDuty = true
    if (!source && document.hidden) open()
  }))
  setInterval(() => { if (document.hidden && !source) askForAttention() }, 30_000)
  addEventListener('pagehide', close)
  addEventListener('pageshow', e => { if (e.persisted && !source) again(0) })
  if (!document.hidden) open()
}
