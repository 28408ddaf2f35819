// Sends a test launch without leaving the form: what was typed stays, also a secret.
'use strict'
addEventListener('click', async e => {
  const button = e.target.closest('[data-test]')
  if (!button) return
  e.preventDefault()
  const values = new FormData(button.form)
  values.set(button.name, button.value)
  button.disabled = true
  const out = await send(button.form.getAttribute('action'), values, { quiet: true }) // a toast would cover Save
  button.disabled = false
  const box = document.getElementById('tested')
  box.hidden = false
  box.firstElementChild.textContent = out.text ?? ''
  box.focus()
})
