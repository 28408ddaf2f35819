// Keeps what the reader has typed when a page is left: for the Back button, and for the page after another form, such as
// a label beside a comment. A form that got no response is filled in again whenever its page opens. Drafts stay in this
// tab, and have no secret.
'use strict'
{
  const here = location.pathname + location.search
  const actionOf = form => form.getAttribute('action') ?? location.pathname
  const forms = () => [...document.querySelectorAll('form[method=post]')]
  // Several forms can have one action, as in each column of a board.
  const nameOf = form => forms().filter(other => actionOf(other) === actionOf(form)).indexOf(form) + ' ' + actionOf(form)
  const formNamed = name => forms().find(form => nameOf(form) === name)
  const isKept = e => e.name && !e.matches('button, [type=password], [data-secret], [name=token], [name=form-key]')
  const isChoice = e => e.type === 'checkbox' || e.type === 'radio'
  const touched = new Set()
  let sent

  // left has the drafts of the latest pages by their addresses, and carried those for the page after a form.
  const storage = {
    read: () => JSON.parse(sessionStorage.getItem('drafts')) ?? { left: {}, carried: [] },
    write: drafts => sessionStorage.setItem('drafts', JSON.stringify(drafts)),
  }
  const pagesMax = 5

  // restore fills a draft in, and reports whether the page has its form.
  function restore({ name, values }) {
    const form = formNamed(name), draft = new URLSearchParams(values)
    if (!form) return false
    if (form.elements.began) markUnsaved(form, name, values)
    const byName = Map.groupBy(values, ([field]) => field)
    for (const e of [...form.elements].filter(isKept)) {
      const isTyped = e.type !== 'hidden' || ['began', 'etag'].includes(e.name) // a text belongs to the version that it began with
      if (isChoice(e)) e.checked = draft.has(e.name, e.value)
      else if (isTyped) e.value = byName.get(e.name)?.shift()?.[1] ?? e.value
    }
    touched.add(name)
    edited = true
    form.dispatchEvent(new CustomEvent('restored', { detail: draft }))
    return true
  }

  // An edit form with a draft looks like the stored object, so it says that it is not.
  function markUnsaved(form, name, values) {
    form.reset() // the browser may have filled it in already
    const isSetting = ([field]) => field !== 'as' && form.elements.namedItem(field)?.type !== 'hidden'
    const settings = list => JSON.stringify(list.filter(isSetting))
    if (settings(values) === settings(draftOf(name).values) || form.querySelector('#not-saved, #conflict')) return
    const notice = Object.assign(document.createElement('p'), { id: 'not-saved', className: 'notice', role: 'status' })
    notice.append(Object.assign(document.createElement('b'), { textContent: 'Your changes are not saved yet.' }))
    const head = form.querySelector(':scope > .head')
    if (head) head.after(notice)
    else form.prepend(notice)
  }

  function draftOf(name) {
    const fields = [...formNamed(name).elements].filter(e => isKept(e) && (!isChoice(e) || e.checked))
    return { name, values: fields.map(e => [e.name, e.value]), unanswered: name === sent }
  }

  document.addEventListener('input', e => { if (e.target.form) touched.add(nameOf(e.target.form)) })
  addEventListener('submit', e => {
    if (e.defaultPrevented) return
    sent = nameOf(e.target)
    // After Back, the browser would fill in a comment that has been posted since.
    if (formNamed(sent)) document.querySelector('form.comment textarea')?.setAttribute('autocomplete', 'off')
  })
  addEventListener('pageshow', e => {
    if (!e.persisted) return
    const isAnswered = !storage.read().left[here]?.some(draft => draft.name === sent)
    if (isAnswered && formNamed(sent)?.matches('.comment')) formNamed(sent).reset()
    sent = undefined
  })

  addEventListener('pagehide', () => {
    if (sent?.endsWith(root + 'sign-out')) return sessionStorage.removeItem('drafts')
    const { left, carried } = storage.read()
    const hasFields = name => formNamed(name)?.querySelector('textarea, select, input:not([type=hidden])')
    const drafts = [...new Set([...touched, sent])].filter(hasFields).map(draftOf)
    delete left[here]
    storage.write({
      left: Object.fromEntries([...Object.entries(left), [here, drafts]].filter(([, list]) => list.length).slice(-pagesMax)),
      carried: sent ? [...carried, ...drafts.filter(draft => draft.name !== sent)] : [],
      sentFrom: sent && here,
    })
  })

  addEventListener('load', () => {
    const { left, carried, sentFrom } = storage.read()
    const wentBack = performance.getEntriesByType('navigation')[0]?.type === 'back_forward'
    // This page is the response to the form, and has its text if the server has rejected it.
    const responds = sentFrom && !wentBack && document.referrer
    const answered = responds && left[sentFrom]?.find(draft => draft.unanswered)
    // A draft that was carried from page to page is also in the earlier ones.
    if (answered) for (const page in left) left[page] = left[page].filter(draft => draft.name !== answered.name)
    left[here]?.filter(draft => wentBack || draft.unanswered).forEach(restore)
    storage.write({ left, carried: responds ? carried.filter(draft => !restore(draft)) : [] })
  })
}
