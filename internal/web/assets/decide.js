// A click decides only about what the reader has seen. Live updates move and replace buttons such as
// Yes and Release, so live.js makes each update through guarded().
'use strict'

const decides = e => e.matches('button') && e.type === 'submit' && (e.formMethod || e.form?.method) === 'post' && !e.closest('.comment, .edit, [popover]')
const actionOf = button => button.getAttribute('formaction') ?? button.form.getAttribute('action') ?? ''
// A request is what a button decides about: its launch, with the question or the card's revision.
const requestOf = button => JSON.stringify([actionOf(button), ...[...button.form.querySelectorAll('[type=hidden]:not([name=form-key])')].map(e => e.value)])
const meaningOf = button => requestOf(button) + button.value
const decidingButtons = (within = document) => [...within.querySelectorAll('button:enabled')].filter(decides)

// The requests that don't accept a click yet. Those in `moving` do after reactionTime. The others need a second click,
// or, for those in `underPointer`, that the pointer leaves them first.
const reactionTime = 1000, moving = new Map(), underPointer = new Set(), replaced = new Set()
let pointer

function pointedAt() {
  const button = pointer && document.elementFromPoint(pointer.x, pointer.y)?.closest('button')
  return button && decides(button) ? button : null
}

for (const event of ['pointerover', 'pointermove']) {
  addEventListener(event, e => {
    pointer = e.pointerType === 'touch' ? null : { x: e.clientX, y: e.clientY }
    if (underPointer.size && !pointedAt()) underPointer.clear()
  })
}

function showMoving() {
  for (const button of decidingButtons()) {
    const waits = moving.has(requestOf(button))
    if (waits || 'moving' in button.dataset) button.ariaDisabled = waits ? 'true' : null
    button.toggleAttribute('data-moving', waits)
  }
}

function pause(request) {
  clearTimeout(moving.get(request))
  moving.set(request, setTimeout(() => {
    moving.delete(request)
    showMoving()
  }, reactionTime))
}

function survey() {
  const pointed = pointedAt()
  return decidingButtons().map(button => {
    const { x, y } = button.getBoundingClientRect()
    return { button, x, y, action: actionOf(button), request: requestOf(button), meaning: meaningOf(button), pointed: button === pointed }
  })
}

// guarded applies a change to the page, and holds back the buttons that it has added, moved or replaced.
function guarded(change) {
  const before = survey()
  change()
  for (const is of survey()) {
    const same = before.filter(was => was.meaning === is.meaning)
    if (is.pointed && !same.some(was => was.pointed)) underPointer.add(is.request)
    if (!same.some(was => Math.hypot(was.x - is.x, was.y - is.y) < 4)) pause(is.request)
    const hadAnother = before.some(was => was.action === is.action && !was.button.disabled)
    if (hadAnother && !same.length) replaced.add(is.request)
  }
  showMoving()
}

// settle hides the controls of a form without changing its size, and returns the element for what became of it.
function settle(form) {
  form.classList.add('settled')
  form.removeAttribute('id')
  for (const control of form.querySelectorAll('button, input, textarea')) {
    for (const name of ['id', 'name', 'form']) control.removeAttribute(name)
    control[control.matches('textarea') ? 'readOnly' : 'disabled'] = true
  }
  return form.querySelector('.became') ?? form.appendChild(Object.assign(document.createElement('b'), { className: 'became', tabIndex: -1 }))
}

// keepPlaces gives the questions and holds in a fresh inbox the places that they have in the old one. Those that
// are no longer open stay too, and new ones follow.
function keepPlaces(old, fresh) {
  const list = fresh.querySelector('.inbox')
  list?.prepend(...[...old.querySelectorAll('.inbox > [data-at]:has(form)')].map(item => {
    const open = list.querySelector('#' + item.id)
    if (open) return open
    const became = settle(item.querySelector('form'))
    became.textContent ||= 'No longer open'
    if (!('told' in item.dataset)) tellOutcome(item).catch(() => {}) // the next update asks again
    return item.cloneNode(true)
  }))
}

async function tellOutcome({ id, dataset }) {
  const answer = await fetch(dataset.at)
  const { text } = await answer.json()
  const item = document.getElementById(id)
  item.querySelector('.became').textContent = text
  item.dataset.told = ''
}

document.addEventListener('visibilitychange', () => {
  if (!document.hidden || typing()) return
  guarded(() => { for (const item of document.querySelectorAll('.inbox > :has(.settled)')) item.remove() })
})

// A decision about a launch doesn't load the page again, which would scroll it and move other buttons.
async function decide(button) {
  const action = actionOf(button), request = requestOf(button)
  const values = new FormData(button.form, button), out = await send(action, values)
  if (out.next) return location.assign(out.next)
  const form = decidingButtons().find(b => requestOf(b) === request)?.form // an update may have replaced the button's
  if (!out.bad) {
    for (const answered of document.querySelectorAll(`form[action="${CSS.escape(action)}"]`)) answered.reset()
    for (const text of document.querySelectorAll('.rescued textarea')) if (values.has(text.name)) text.parentNode.remove() // an update was faster
    if (form?.hasAttribute('action')) Object.assign(settle(form), { textContent: 'Sent' }).focus({ preventScroll: true })
  }
  document.dispatchEvent(new Event('decided'))
}

document.addEventListener('submit', e => {
  if (e.target.matches('.settled')) return e.preventDefault()
  const button = e.submitter ?? e.target.querySelector('.answer textarea + button')
  if (!button || !decides(button)) return
  const request = requestOf(button)
  const unread = [underPointer.delete(request), replaced.delete(request)].includes(true)
  if (unread || moving.has(request)) {
    e.preventDefault()
    pause(request) // for the second half of a double click
    showMoving()
    say('Nothing was sent, because the page has changed here. Read it, and try again.', { bad: true })
  } else if (/\/runs\/[^/]+\/[a-z-]+$/.test(actionOf(button))) {
    e.preventDefault()
    decide(button)
  }
})
