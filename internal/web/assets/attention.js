// Needs attention: counts what is chosen, and waits for results.
'use strict'

addEventListener('DOMContentLoaded', () => {
  document.addEventListener('change', e => { if (e.target.matches('#causes [type=checkbox]')) choose(e.target) })
  new MutationObserver(count).observe(document.getElementById('main'), { childList: true })
  count()

  // The launch that was tried first, or the work that the page watches, has no result yet.
  if (document.querySelector('[data-wait]')) setTimeout(() => location.reload(), 2000)
})

// A cause lists only some of its launches. So it stays chosen without one of them, which becomes an exception.
function choose(box) {
  const cause = box.closest('.cause'), all = cause.querySelector('[name=cause]'), launches = [...cause.querySelectorAll('[name=launch]')]
  if (box === all) for (const b of launches) b.checked = all.checked
  if (launches.length === +all.dataset.n && !launches.some(b => b.checked)) all.checked = false
  for (const b of launches) b.closest('li').querySelector('[name=except]').checked = all.checked && !b.checked
  count()
}

function count() {
  const form = document.getElementById('causes'), text = document.getElementById('chosen')
  if (!text) return
  let n = 0
  for (const c of form.querySelectorAll('.cause')) {
    const all = c.querySelector('[name=cause]'), exceptions = c.querySelectorAll('[name=except]:checked').length
    if (all) all.indeterminate = exceptions > 0
    n += all?.checked ? all.dataset.n - exceptions : c.querySelectorAll('[name=launch]:checked').length
  }
  const b = document.createElement('b'), all = n || +text.dataset.all
  b.textContent = `${all} ${all === 1 ? text.dataset.one : text.dataset.many}`
  text.replaceChildren(n ? 'Selected: ' : text.dataset.lead, b)
}
