// Shows what GitHub has sent, as soon as it is there.
'use strict'
addEventListener('DOMContentLoaded', () => {
  const box = document.getElementById('lately')
  if (!box) return
  let shown = ''
  const look = async () => {
    const answer = document.hidden ? null : await fetch(box.dataset.from).catch(() => null)
    const text = answer?.ok ? await answer.text() : shown
    if (text !== shown) { box.innerHTML = shown = text; times(box) }
    setTimeout(look, 3000)
  }
  look()
})
