// The board: cards are dragged, or moved by their menu. Both ask the server once what a move to each
// column would start.
'use strict'

const board = document.getElementById('board'), menu = document.getElementById('moves')
const columnOf = card => card.closest('.col')
const listOf = col => col.querySelector('.cards')
// An active card leads a long column whatever its position, and a terminal column is shown in reverse.
const leads = card => card.matches('[data-long] [data-active]')
const reversed = col => 'terminal' in col.dataset
const topOf = col => [...listOf(col).children].find(card => !leads(card)) ?? null

// The answers for a card, as the menu "Move to…": a button for each column, with a verdict.
async function answersFor(card) {
  const answer = await fetch(card.querySelector('.more').href + 's')
  if (!answer.ok || answer.redirected) throw new Error(answer.statusText)
  const all = document.createElement('template')
  all.innerHTML = await answer.text()
  return all.content
}
const verdict = (answers, col) => answers?.querySelector(`[value="${col.dataset.column}"] > span`)?.cloneNode(true) ?? ''

// Moves a card, shows it there at once, and puts it back if the server refuses.
async function move(card, col, before, values) {
  const from = columnOf(card), place = card.nextElementSibling
  const put = (col, before) => {
    const old = columnOf(card)
    listOf(col).insertBefore(card, before)
    if (old !== col) for (const [c, by] of [[old, -1], [col, 1]]) c.querySelector('.n').textContent = +c.querySelector('.n').textContent + by
  }
  put(col, before)
  card.setAttribute('aria-busy', 'true')
  const said = await send(card.querySelector('.more').href, values)
  card.removeAttribute('aria-busy')
  if (said.bad) {
    return put(from, place?.parentNode === listOf(from) ? place : null)
  }
  if (said.link) {
    col.classList.add('fired') // the line lights up, once
    setTimeout(() => col.classList.remove('fired'), 700)
  }
  refresh(card.dataset.card)
}

// Shows a card as it is now: what it started, and without the labels that this spent.
async function refresh(id) {
  const answer = await fetch(`${board.dataset.at}/cards/${id}`)
  if (answer.ok && !answer.redirected) document.dispatchEvent(new CustomEvent('moved', { detail: { id: 'card-' + id, html: await answer.text() } }))
}

function dragging() {
  const cols = [...board.querySelectorAll('.col')]
  const slot = Object.assign(document.createElement('li'), { className: 'slot' })
  let card, answers

  const say = col => {
    const v = verdict(answers, col)
    col.querySelector('.preview').replaceChildren(v)
    col.classList.toggle('starts', v.className === 'fires')
  }

  board.addEventListener('dragstart', async e => {
    const lifted = card = e.target.closest('.card')
    if (!card) return
    e.dataTransfer.effectAllowed = 'move'
    e.dataTransfer.setData('text/plain', card.querySelector('.title').textContent)
    // after the browser has taken its picture of the card
    setTimeout(() => { if (card) { board.classList.add('dragging'); card.classList.add('lifted') } })
    answers = null
    cols.forEach(say)
    const found = await answersFor(card).catch(() => null)
    if (card !== lifted) return
    answers = found
    cols.forEach(say)
    if (slot.parentNode) slot.replaceChildren(verdict(answers, slot.closest('.col')))
  })

  // Without this a drop right after the pointer came over another element is lost.
  board.addEventListener('dragenter', e => { if (card && e.target.closest?.('.col')) e.preventDefault() })

  board.addEventListener('dragover', e => {
    const col = e.target.closest('.col')
    if (!card || !col) return
    e.preventDefault()
    const list = listOf(col)
    const next = [...list.querySelectorAll('.card:not(.lifted, [hidden])')].find(c => {
      const r = c.getBoundingClientRect()
      return e.clientY < r.top + r.height / 2
    }) || null
    if (slot.parentNode !== list || slot.nextSibling !== next) list.insertBefore(slot, next)
    if (col.classList.contains('over')) return
    cols.forEach(c => c.classList.toggle('over', c === col))
    slot.replaceChildren(verdict(answers, col))
  })

  board.addEventListener('drop', e => {
    e.preventDefault()
    if (!card || !slot.parentNode) return
    const near = way => { let c = slot[way]; while (c && (c === card || !c.matches('.card') || leads(c))) c = c[way]; return c }
    const col = slot.closest('.col'), above = near('previousElementSibling'), below = near('nextElementSibling')
    if (col === columnOf(card) && (slot.previousElementSibling === card || slot.nextElementSibling === card)) return
    const values = { column: col.dataset.column }
    if (reversed(col) && col !== columnOf(card)) return move(card, col, topOf(col), values)
    const [before, after] = reversed(col) ? [above, below] : [below, above]
    if (before) values.before = before.dataset.card
    else if (after) values.after = after.dataset.card
    move(card, col, below, values)
  })

  board.addEventListener('dragend', () => {
    slot.remove()
    card?.classList.remove('lifted')
    board.classList.remove('dragging')
    cols.forEach(c => c.classList.remove('over', 'starts'))
    card = null
  })
}

// One menu for all cards. Without a script its button leads to a page with the same form.
function menus() {
  let card
  // Updates wait for a card with data-menu. They would replace the element that the menu is attached to, and moves.
  const release = () => card?.removeAttribute('data-menu')
  menu.addEventListener('beforetoggle', e => { if (e.newState === 'closed') release() })
  board.addEventListener('click', async e => {
    const more = e.target.closest('.more')
    if (!more || e.ctrlKey || e.metaKey) return
    e.preventDefault()
    release()
    const clicked = card = more.closest('.card')
    card.setAttribute('data-menu', '')
    const answers = await answersFor(card).catch(() => { location.href = more.href })
    if (!answers || card !== clicked) return
    menu.replaceChildren(answers)
    menu.showPopover({ source: more })
    menu.querySelector('button:enabled').focus()
  })
  menu.addEventListener('submit', e => {
    e.preventDefault()
    menu.hidePopover()
    const { name, value } = e.submitter, own = columnOf(card)
    const col = name === 'column' ? [...board.querySelectorAll('.col')].find(c => c.dataset.column === value) : own
    const first = value === 'top' && name === 'at'
    move(card, col, first === reversed(col) ? null : topOf(col), { [name]: value })
    card.querySelector('.title').focus()
    card.scrollIntoView({ block: 'nearest', inline: 'center' })
  })
}

// On a card, arrows go to its neighbours, M opens "Move to…".
function keys() {
  // From nowhere, an arrow goes to the first card, and so does the link that skips the bars.
  const first = e => {
    const title = !document.querySelector('.panel') && board.querySelector('.card:not([hidden]) .title')
    if (!title) return
    e.preventDefault()
    title.focus()
  }
  addEventListener('keydown', e => { if (e.target === document.body && ['ArrowDown', 'ArrowRight'].includes(e.key) && !e.altKey && !e.metaKey) first(e) })
  document.querySelector('.skip[href="#board"]')?.addEventListener('click', first)
  board.addEventListener('keydown', e => {
    if (!e.target.matches('.title') || e.ctrlKey || e.metaKey || e.altKey) return
    const card = e.target.closest('.card'), col = columnOf(card)
    const titles = c => [...c?.querySelectorAll('.card:not([hidden]) .title') ?? []]
    const at = titles(col).indexOf(e.target)
    const beside = way => {
      let c = col[way]
      while (c && !titles(c).length) c = c[way]
      return titles(c)[Math.min(at, titles(c).length - 1)]
    }
    const goal = {
      ArrowDown: () => titles(col)[at + 1],
      ArrowUp: () => titles(col)[at - 1],
      ArrowRight: () => beside('nextElementSibling'),
      ArrowLeft: () => beside('previousElementSibling'),
      m: () => card.querySelector('.more'),
    }[e.key]?.()
    if (!goal) return
    e.preventDefault()
    if (e.key === 'm') goal.click()
    else goal.focus()
  })
}

// While one types, only the cards that match stay. If a column is cut, the server adds the matches beyond its end.
function finding() {
  const input = document.querySelector('.bar .find input'), fold = text => text.normalize().toLowerCase()
  let timer
  function filter() {
    const words = fold(input.value).split(/\s+/)
    for (const card of board.querySelectorAll('.card')) {
      const text = fold(card.dataset.search)
      card.hidden = !words.every(word => text.includes(word))
    }
  }
  async function more() {
    const answer = await fetch(`${board.dataset.at}?${new URLSearchParams({ text: input.value })}`)
    for (const card of new DOMParser().parseFromString(await answer.text(), 'text/html').querySelectorAll('.card')) {
      if (!document.getElementById(card.id)) board.querySelector(`[data-column="${columnOf(card).dataset.column}"] .cards`)?.append(card)
    }
    times(board)
    filter()
  }
  input?.addEventListener('input', () => {
    filter()
    clearTimeout(timer)
    if (input.value.trim() && board.querySelector('.older')) timer = setTimeout(() => more().catch(() => {}), 300)
  })
}

if (board) {
  if (menu) { dragging(); menus() }
  keys()
  finding()
  document.querySelector('.card.open, .card.new')?.scrollIntoView({ block: 'nearest', inline: 'center' })
}
