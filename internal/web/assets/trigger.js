// While the sentence changes, the page shows for which cards it would have fired. The server
// renders the page as the form has it, and what is different there is put into this one. The forecast
// takes longer than the form, so a second request gets it.
'use strict'

addEventListener('DOMContentLoaded', () => {
  const form = document.getElementById('trigger')
  if (!form) return
  const here = Intl.DateTimeFormat().resolvedOptions().timeZone // schedules begin with it
  const yaml = () => document.getElementById('yaml')?.textContent
  const saved = 'edited' in form.dataset ? null : yaml()
  let timer, running, behind = false, leaving = false, saving = false

  // Identifies a node among its siblings. A line of the sentence, or a part of one, goes by its first control.
  const key = n => n.id || n.nodeName + (n.name ?? (['P', 'SPAN'].includes(n.nodeName) && n.querySelector('[name]')?.name || ''))

  // Gives old the children of next. Nodes that both have stay in place, and so does the focus.
  function patch(old, next) {
    const rest = [...old.childNodes]
    for (const n of [...next.childNodes]) {
      const i = (n.tagName ? rest : rest.slice(0, 1)).findIndex(o => key(o) === key(n))
      if (i < 0) {
        old.insertBefore(n, rest[0] ?? null)
        continue
      }
      rest.splice(0, i).forEach(o => o.remove())
      update(rest.shift(), n)
    }
    rest.forEach(o => o.remove())
  }

  // A page without a forecast leaves the previous one in place.
  function swap(old, next) {
    old.toggleAttribute('data-pending', next.hasAttribute('data-pending'))
    if (!next.hasAttribute('data-pending')) patch(old, next)
  }

  function update(old, next) {
    if (!old.tagName) {
      if (old.nodeValue !== next.nodeValue) old.nodeValue = next.nodeValue
      return
    }
    const { value, checked } = next, typed = old.value
    for (const { name } of [...old.attributes, ...next.attributes]) {
      if (name === 'open' && !next.querySelector('.error:not(:empty)')) continue // the reader folds
      if (!next.hasAttribute(name)) old.removeAttribute(name)
      else if (old.getAttribute(name) !== next.getAttribute(name)) old.setAttribute(name, next.getAttribute(name))
    }
    if (old.nodeName !== 'TEXTAREA') swap(old, next)
    if (!old.matches('input, select, textarea') || old.form !== form) return
    const typing = old === document.activeElement && old.matches('textarea, input:not([type=radio], [type=checkbox])')
    const onlyTrimmed = old.matches('.expression > *') && typed.trim() === value // a variable may follow the space
    const wanted = typing || onlyTrimmed || 'secret' in old.dataset ? typed : value // no page repeats a secret
    if (old.value !== wanted) old.value = wanted
    old.checked = checked
  }

  function liveValues(draft) {
    const values = new URLSearchParams(draft ?? (form.dataset.preview ? new FormData(form) : location.search))
    values.set('live', '1')
    values.set('here', here)
    for (const list of lists()) values.append('has', list.dataset.of)
    return values
  }

  // Fills in the parts that await the forecast, and leaves the controls alone.
  async function forecast() {
    if (!form.querySelector('[data-pending]')) return
    const { signal } = running = new AbortController()
    const values = liveValues()
    values.set('forecast', '1')
    let page
    try {
      const answer = await (form.dataset.preview ? fetch(form.dataset.preview, { method: 'POST', body: values, signal }) : fetch('?' + values, { signal }))
      page = new DOMParser().parseFromString(await answer.text(), 'text/html')
    } catch {
      // The panel says so below.
    }
    if (running?.signal !== signal) return
    for (const old of form.querySelectorAll('[data-forecast]')) {
      const next = page?.querySelector(`[data-forecast="${old.dataset.forecast}"]`)
      swap(old, next ?? document.createElement('span'))
    }
    const hasFailed = !page?.getElementById('says')
    if (hasFailed) form.querySelector('[data-forecast=says]').textContent = 'The forecast is not available at the moment.'
    times(form)
  }

  // The plan takes longest, so it comes last. After a failure, its section keeps the link to the whole plan.
  async function upcoming() {
    const old = document.querySelector('[data-unplanned]')
    if (!old) return
    const text = await fetch(form.getAttribute('action') + '?upcoming&live=1').then(answer => answer.text()).catch(() => '')
    const next = new DOMParser().parseFromString(text, 'text/html').getElementById('upcoming')?.parentNode
    if (!next) return
    patch(old, next)
    times(old)
  }

  // button is the one that the reader has pressed, if any. A draft that drafts.js has kept replaces the form's values.
  async function ask(button, draft) {
    const mine = running = new AbortController()
    const values = liveValues(draft)
    if (button) values.set(button.name, button.value)
    let page
    try {
      const answer = await fetch(form.dataset.preview, { method: 'POST', body: values, signal: mine.signal })
      if (answer.status === 401) {
        edited = true // a template's values count too
        return signedOut()
      }
      signedIn()
      page = new DOMParser().parseFromString(await answer.text(), 'text/html')
    } catch (err) {
      if (err.name !== 'AbortError') say('The server did not respond.', { bad: true })
      return
    }
    if (mine !== running || !page.getElementById('says')) return
    show(page)
    if (button) nextAfter(button)?.focus()
  }

  function show(page) {
    // The hidden draft and the controls change together, so the form always means what it shows.
    for (const old of form.querySelectorAll('[data-swap]')) swap(old, page.getElementById(old.id))
    for (const list of page.querySelectorAll('#suggestions > :not([data-kept])')) {
      document.getElementById(list.id)?.remove()
      document.getElementById('suggestions').append(list)
    }
    suggest({ target: document.activeElement })
    const name = form.elements.name, suggested = page.querySelector('[name=name]')
    if (name && suggested) name.placeholder = suggested.placeholder
    behind = false
    times(form)
    if (target) offerVariables()
    forecast()
  }

  // The control that gets the focus after a button, which may be gone by now.
  function nextAfter({ name, value }) {
    if (name === 'all') return form.querySelector('#cards li a')
    if (value === 'test') return null
    if (name === 'press') return form.querySelector('[popovertarget=and]') ?? form.elements.event
    if (!value.startsWith('phrase.')) return [...form.querySelectorAll(`[name="${value}"]`)].find(e => !e.value)
    const menu = [...form.querySelectorAll('select[name^="phrase."]')].at(-1)
    return menu?.parentNode.querySelector('input:not([list=zones])') ?? menu
  }

  // The newest answer wins.
  function later(wait, button) {
    cancel()
    timer = setTimeout(ask, wait, button)
  }
  function cancel() {
    clearTimeout(timer)
    running?.abort()
    running = null
  }

  const lists = () => document.getElementById('suggestions').children
  forecast().then(upcoming)
  if (!form.dataset.preview) return // the reader may only look

  form.addEventListener('input', e => {
    if (e.target.name === 'as' || e.target.form !== form) return
    behind = true
    later(250)
  })
  form.addEventListener('click', e => {
    const button = e.target.closest('[name=add], [name=press], [name=all]')
    if (!button) return
    e.preventDefault()
    button.closest('[popover]')?.hidePopover()
    behind = true
    later(0, { name: button.name, value: button.value })
  })
  form.addEventListener('restored', e => {
    cancel()
    behind = true
    ask(null, e.detail)
  })
  // The menu of variables serves the field whose button opened it.
  const variables = document.getElementById('variables')
  let target
  function offerVariables() {
    const offered = target.dataset.offers.split(' ')
    for (const v of variables.children) v.hidden = !v.dataset.scopes.split(' ').some(scope => offered.includes(scope))
  }
  form.addEventListener('click', e => {
    const button = e.target.closest('button')
    if (button?.dataset.offers) {
      target = button
      offerVariables()
    } else if (button?.dataset.scopes) {
      const input = target.previousElementSibling
      variables.hidePopover()
      input.focus()
      const code = { when: button.value, value: '${' + button.value + '}' } // the extra condition, and a bot's argument
      const needsAt = 'mentions' in button.dataset && input.value[input.selectionStart - 1] !== '@'
      const text = code[input.name] ?? button.dataset.placeholder
      input.setRangeText(needsAt ? '@' + text : text, input.selectionStart, input.selectionEnd, 'end')
      input.dispatchEvent(new Event('input', { bubbles: true }))
    }
  })
  // A board can have thousands of people, so a list holds only the first that match what is being typed.
  const suggestionsMax = 100
  function suggest({ target: input }) {
    const list = input?.list
    if (!list?.dataset.of) return
    list.entries ??= [...list.options].map(({ value }) => ({ value, folded: value.toLowerCase() }))
    // A browser compares suggestions with the whole input, so in a list each begins with the entries before it.
    const before = input.value.match(/^.*,\s*/)?.[0] ?? ''
    const typed = input.value.slice(before.length).trim().toLowerCase()
    const first = list.entries.filter(e => e.folded.startsWith(typed))
    const others = list.entries.filter(e => e.folded.indexOf(typed) > 0)
    const values = [...first, ...others].slice(0, suggestionsMax).map(e => before + e.value)
    const same = values.length === list.options.length && values.every((value, i) => value === list.options[i].value)
    if (!same) list.replaceChildren(...values.map(value => new Option('', value)))
  }
  form.addEventListener('input', suggest)
  form.addEventListener('focusin', suggest)
  // The reader may have added the missing bot, or signed in again, in another tab.
  addEventListener('focus', () => { if (document.getElementById('lacking') || saysSignedOut()) later(0) })
  // Enter does not save what is half written.
  form.addEventListener('keydown', e => {
    if (e.key !== 'Enter' || e.target.form !== form || !e.target.matches('input:not([type=radio], [type=checkbox])')) return
    e.preventDefault()
    later(0)
  })
  form.addEventListener('submit', e => {
    const saves = !e.submitter?.hasAttribute('formaction')
    cancel() // a preview would change the draft between the two halves of a double click
    if (saves && form.querySelector('[data-secret]')?.value) {
      e.preventDefault()
      saveInPlace(e.submitter)
    } else leaving = true
  })
  // The page of a rejected form lacks the address that was pasted, so the script stays on this one.
  async function saveInPlace(button) {
    if (saving) return // a second visit of the next page would lose its message
    saving = true
    try {
      const answer = await post(form.getAttribute('action'), new FormData(form, button))
      const page = new DOMParser().parseFromString(await answer.text(), 'text/html')
      leaving = answer.redirected || answer.status === 401
      if (answer.redirected) return location.assign(answer.url)
      if (leaving) return form.submit() // the next page keeps the form during the sign-in
      if (page.getElementById('says')) showRejected(page)
      const why = page.querySelector('main [role=alert], main .error:not(:empty)')
      say(why?.textContent.trim() || 'The trigger was not saved.', { bad: true })
    } catch {
      say('The server did not respond.', { bad: true })
    }
    saving = false
  }
  // These buttons start the stored trigger, so they need the page to show it. Those that stop it always work.
  const isUnsaved = () => behind || yaml() !== saved
  function saveFirst(e, address) {
    const at = form.getAttribute('action')
    const starts = ['resume', 'enable', 'run', 'run-all'].some(act => address?.split('?')[0] === at + '/' + act)
    if (!starts || !(isUnsaved() || document.getElementById('earlier'))) return
    e.preventDefault()
    say('Save your changes first. Otherwise the saved version would run.', { bad: true, link: at, label: 'Show the saved version' })
  }
  addEventListener('submit', e => saveFirst(e, e.submitter?.getAttribute('formaction') ?? e.target.getAttribute('action')), true)
  addEventListener('click', e => saveFirst(e, e.target.closest('a')?.getAttribute('href')), true)
  // Unlike a preview, a rejection decides what the next save does: it may replace a colleague's version, or create a
  // deleted trigger again.
  function showRejected(page) {
    for (const name of ['action', 'data-preview']) form.setAttribute(name, page.getElementById('trigger').getAttribute(name))
    for (const old of form.querySelectorAll('[data-rejected]')) patch(old, page.getElementById(old.id) ?? document.createElement('span'))
    show(page)
  }
  addEventListener('pageshow', () => { leaving = saving = false })
  addEventListener('beforeunload', e => {
    if (!leaving && !('template' in form.dataset) && isUnsaved()) e.preventDefault()
  })

  // The reader may have been faster than this script.
  const changed = e => e.options ? e.selectedIndex !== Math.max(0, [...e.options].findIndex(o => o.defaultSelected)) : e.value !== e.defaultValue
  if ([...form.querySelectorAll('select, textarea, input:not([type])')].some(changed)) later(0)
  // A template's schedule begins with the visitor's zone.
  if (form.elements.zone?.value === '') {
    form.elements.zone.value = here
    later(0)
  }
  document.getElementById('zones').replaceChildren(...[here, 'UTC', ...Intl.supportedValuesOf('timeZone')].map(z => new Option(z, z)))
})
