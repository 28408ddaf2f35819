// The number of things that need attention, in the top bar and the tab's title, and the browser's
// notifications of new ones. live.js calls attention() with what its stream says.
'use strict'

const inbox = document.body.dataset.inbox
let inboxDigest

function showCount(count) {
  document.getElementById('attention').textContent = count
  document.title = (count ? `(${count}) ` : '') + document.querySelector('title').dataset.page
}

function attention({ count, digest }) {
  showCount(count)
  if (digest === inboxDigest) return
  inboxDigest = digest
  if (notifying()) notify().catch(() => { inboxDigest = undefined })
}

const askForAttention = () => fetch(`${inbox}/count`).then(answer => answer.json()).then(attention, () => {})

// The tabs of a tenant share one setting: whose things to announce, and the ids of those that were.
const notifications = () => JSON.parse(localStorage.getItem(inbox))
const notifying = () => window.Notification?.permission === 'granted' && !!notifications()

// notify announces what no tab has announced yet. With a new setting, it only records what waits now.
const notify = setting => navigator.locks.request(inbox, async () => {
  const person = (setting ?? notifications()).person
  const things = await (await fetch(`${inbox}/notifications?${new URLSearchParams({ person })}`)).json()
  const { seen } = setting ?? notifications()
  const fresh = things.filter(thing => !seen.includes(thing.id))
  const waiting = things.map(thing => thing.id)
  const earlier = seen.filter(id => !waiting.includes(id)).slice(-500) // a pull request returns after a reviewer's run
  localStorage.setItem(inbox, JSON.stringify({ person, seen: [...earlier, ...waiting] }))
  if (setting) return
  const many = { id: fresh[0]?.id, title: `${fresh.length} things need attention`, body: fresh[0]?.body, url: inbox }
  for (const { id, title, body, url } of fresh.length > 3 ? [many] : fresh) {
    const note = new Notification(title, { body, tag: id })
    note.onclick = () => {
      note.close()
      if (typing()) return window.open(url)
      focus()
      location.href = url
    }
  }
})

{
  const button = document.getElementById('notify')
  const show = () => {
    button.hidden = false
    button.textContent = !notifying() ? 'Notify me' : notifications().person ? 'Stop notifying me of mine' : 'Stop notifying me'
  }
  async function toggle() {
    if (notifying()) return localStorage.removeItem(inbox)
    if (!window.Notification || !navigator.locks) return say('This browser shows no notifications here. They need HTTPS or localhost.', { bad: true })
    if (await Notification.requestPermission() !== 'granted') return say('Allow notifications for this site in the browser’s settings.', { bad: true })
    await notify({ person: button.dataset.person, seen: [] })
    say('You get notifications while a tab of triggerd is open.')
  }
  if (button) {
    show()
    button.addEventListener('click', () => toggle().finally(show))
  }
}
