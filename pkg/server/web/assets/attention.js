// Needs attention: counts what is chosen, and goes on with what takes longer.
'use strict'

addEventListener('DOMContentLoaded', () => {
  document.addEventListener('change', e => { if (e.target.matches('#causes [type=checkbox]')) choose(e.target) })
  new MutationObserver(count).observe(document.getElementById('main'), { childList: true })
  count()

  // A decision about thousands of launches is made a few seconds at a time.
  const bulk = document.querySelector('form[data-go-on]')
  if (bulk) setTimeout(() => bulk.requestSubmit(bulk.querySelector('[name=go-on]')), 500)

  // The launch that was tried first has no result yet.
  if (document.querySelector('[data-wait]')) setTimeout(() => location.reload(), 2000)
})

function choose(box) {
  const cause = box.closest('.cause')
  if (box.name === 'cause') for (const b of cause.querySelectorAll('[name=launch]')) b.checked = box.checked
  else cause.querySelector('[name=cause]').checked = false
  count()
}

function count() {
  const form = document.getElementById('causes'), text = document.getElementById('chosen')
  if (!text) return
  let n = 0
  for (const c of form.querySelectorAll('.cause')) {
    const all = c.querySelector('[name=cause]:checked')
    n += all ? +all.dataset.n : c.querySelectorAll('[name=launch]:checked').length
  }
  const b = document.createElement('b'), all = n || +text.dataset.all
  b.textContent = `${all} ${all === 1 ? text.dataset.one : text.dataset.many}`
  text.replaceChildren(n ? 'Selected: ' : text.dataset.lead, b)
}
