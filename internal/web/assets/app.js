// What every page needs of a script. Pages read and post as plain HTML without it.
'use strict'

// root is the path of the first page: "/", or the sub-path of the public URL.
const root = document.documentElement.dataset.root

// Times, in the reader's zone. Keep the formats in step with helpers.go.
const days = (a, b) => (new Date(a.getFullYear(), a.getMonth(), a.getDate()) - new Date(b.getFullYear(), b.getMonth(), b.getDate())) / 864e5
function clock(t, now = new Date()) {
  const pad = n => String(n).padStart(2, '0'), hm = pad(t.getHours()) + ':' + pad(t.getMinutes())
  const apart = Math.abs(Math.round(days(now, t)))
  if (apart === 0) return hm
  if (apart < 7) return t.toLocaleDateString('en-GB', { weekday: 'short' }) + ' ' + hm
  return t.toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year: t.getFullYear() === now.getFullYear() ? undefined : 'numeric' })
}
function took(ms) {
  const s = Math.max(0, ms) / 1000
  if (s < 60) return Math.floor(s) + ' s'
  if (s < 3600) return Math.floor(s / 60) + ' min'
  if (s < 172800) return Math.floor(s / 3600) + ' h'
  return Math.floor(s / 86400) + ' days'
}
function times(within = document) {
  for (const e of within.querySelectorAll('time[datetime]')) {
    const t = new Date(e.dateTime)
    e.textContent = 'since' in e.dataset ? took(Date.now() - t) : clock(t)
    e.title = t.toLocaleString('en-GB')
  }
  // The server groups these pages by the reader's days.
  for (const link of within.querySelectorAll('a[data-zone]')) {
    const query = new URLSearchParams(link.search)
    query.set('zone', Intl.DateTimeFormat().resolvedOptions().timeZone)
    link.search = query
  }
  // A due date is the same day everywhere, and is overdue once that day has ended for the reader.
  for (const e of within.querySelectorAll('[data-due]')) {
    const late = days(new Date(), new Date(e.dataset.due + 'T12:00')) > 0
    e.classList.toggle('overdue', late)
    e.querySelector('span').textContent = late ? 'Overdue' : 'Due'
  }
}
setInterval(() => times(), 10_000)

// typing reports whether leaving the page would lose a text.
const typing = () => [...document.querySelectorAll('textarea, .quick [name=title]')].some(e => e.value !== e.defaultValue)

// Says what the reader did, in the toast.
function say(text, { bad = false, link, label, target = '' } = {}) {
  const box = document.getElementById('say')
  box.classList.toggle('bad', bad)
  box.replaceChildren(text)
  if (link) box.append(Object.assign(document.createElement('a'), { href: link, textContent: label, target }))
}

// signedOut leads to the sign-in page, unless that would lose a form or a secret that is shown once.
let edited = false
document.addEventListener('input', e => { edited ||= e.target.closest('form')?.getAttribute('method') === 'post' })
const signedOutText = 'Your sign-in has ended. What you entered stays here.'
function signedOut() {
  const link = root + 'sign-in?to=' + encodeURIComponent(location.pathname.replace(root, '/') + location.search)
  if (!edited && !typing() && !document.querySelector('.once, [role=alert], [aria-invalid]')) return location.assign(link)
  const { application, applicationUrl } = document.documentElement.dataset
  const label = application ? `Sign in through ${application} (new tab)` : 'Sign in (new tab)'
  if (!saysSignedOut()) say(signedOutText, { bad: true, link: applicationUrl ?? root + 'sign-in', label, target: '_blank' })
}
function signedIn() { if (saysSignedOut()) say('You are signed in again.') }
const saysSignedOut = () => document.getElementById('say').textContent.startsWith(signedOutText)

// post sends a form without leaving the page. The server acts once for each key (once.go), so a request keeps the key of
// the one before if it repeats that: as the second half of a double click, or because no response has arrived.
const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join('-')
let lastPost, doubleClick = false
for (const event of ['click', 'keydown']) addEventListener(event, e => { doubleClick = e.detail > 1 }, true)
async function post(action, values, headers) {
  const body = new URLSearchParams(values)
  body.delete('form-key')
  const request = action + ' ' + body
  const repeats = lastPost?.request === request && (doubleClick || !lastPost.answered)
  const mine = lastPost = repeats ? lastPost : { request, key: newKey() }
  body.set('form-key', mine.key)
  const answer = await fetch(action, { method: 'POST', body, headers })
  mine.answered = true
  return answer
}

// Sends a form as the browser would, and returns the server's outcome: text, bad, link, label,
// next, fields. It says the text in the toast.
async function send(action, values, { quiet = false } = {}) {
  let out
  try {
    const answer = await post(action, values, { Accept: 'application/json' })
    if (answer.status === 401) {
      signedOut()
      return { bad: true }
    }
    out = await answer.json()
  } catch {
    out = { text: 'The server did not respond. If the change was saved, it will appear shortly.', bad: true }
  }
  if (out.text && !quiet) say(out.text, out)
  return out
}

addEventListener('DOMContentLoaded', () => {
  times()
  document.addEventListener('change', e => { if ('submit' in e.target.dataset) e.target.form.requestSubmit() })
  document.addEventListener('click', e => {
    const copy = e.target.closest('[data-copy]')
    if (copy) navigator.clipboard.writeText(document.getElementById(copy.dataset.copy).textContent).then(() => say('Copied.'))
  })
})

// A page that the browser brings back from its cache begins anew, so its forms can act again.
addEventListener('pageshow', e => {
  if (!e.persisted) return
  const key = newKey()
  for (const field of document.getElementsByName('form-key')) field.value = key
})

// Pasting several lines as a title offers one card for each. Enter still creates a single card.
document.addEventListener('paste', e => {
  const title = e.target, form = title.form
  if (!title.matches?.('[data-lines] [name=title]')) return
  const text = title.value.slice(0, title.selectionStart) + e.clipboardData.getData('text/plain') + title.value.slice(title.selectionEnd)
  const lines = text.split(/[\r\n]/).map(line => line.trim()).filter(Boolean)
  if (lines.length < 2) return
  e.preventDefault()
  title.value = lines.join(' ')
  title.dispatchEvent(new Event('input', { bubbles: true }))
  const offer = Object.assign(document.createElement('button'), { type: 'button', className: 'btn main per-line', textContent: `Add ${lines.length} cards, one for each line` })
  offer.addEventListener('click', () => {
    const field = Object.assign(document.createElement('input'), { type: 'hidden', name: 'lines', value: lines.join('\n') })
    form.append(field)
    form.requestSubmit()
    field.remove()
  })
  title.addEventListener('input', () => offer.remove(), { once: true })
  ;(title.closest('label') ?? title).after(offer)
  offer.scrollIntoView({ block: 'nearest' })
})

// Escape leaves the panel for the page under it, unless the reader has typed something.
addEventListener('keydown', e => {
  if (e.key !== 'Escape' || document.querySelector(':popover-open')) return
  const changed = field => 'defaultValue' in field && field.value !== field.defaultValue
  const fields = [e.target, ...document.querySelectorAll('.panel :is(textarea, [type=text]):not([popover] *)')]
  const rejected = document.querySelector('.panel :is(.edit, .comment) :is([role=alert], [aria-invalid])')
  const close = document.querySelector('.panel > header > [aria-label=Close]')
  if (!fields.some(changed) && !rejected) close?.click()
  else if (close) say('What you entered is not saved yet, so this panel stays open.')
})

// Ctrl+Enter sends an answer or a comment, and arrows go through "Move to…". Outside of fields: /, c and ?.
addEventListener('keydown', e => {
  if (e.key === 'Enter' && (e.ctrlKey || e.metaKey) && e.target.matches(':is(.answer, .comment) textarea')) e.target.form.requestSubmit()
  if (e.ctrlKey || e.metaKey || e.altKey || e.target.matches('input, textarea, select')) return
  const moves = [...document.querySelectorAll('.moves:is(:popover-open, :focus-within) button:enabled')], at = moves.indexOf(e.target)
  const act = {
    ArrowDown: moves.length && (() => moves[(at + 1) % moves.length].focus()),
    ArrowUp: moves.length && (() => moves.at(Math.max(at, 0) - 1).focus()),
    '/': () => document.querySelector('input[type=search]')?.focus(),
    c: () => typing() || document.querySelector('.bar [href$=new-card]')?.click(),
    '?': () => document.getElementById('keys')?.togglePopover(),
  }[e.key]
  if (!act) return
  e.preventDefault()
  act()
})
