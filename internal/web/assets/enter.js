// Accepts a member's sign-in link. A program that only reads the page leaves the link unused.
'use strict'

addEventListener('DOMContentLoaded', () => {
  const enter = () => document.querySelector('form').requestSubmit()
  if (document.prerendering) document.addEventListener('prerenderingchange', enter)
  else enter()
})
