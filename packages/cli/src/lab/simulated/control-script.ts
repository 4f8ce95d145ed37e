/**
 * The script of the control page. It polls `/state`, and inserts names only as text.
 *
 * The page's URL is `/?node=VIEWED#HASH`, where the hash is a copy of the framed dashboard's. Only the dashboard adds
 * history entries, which the browser keeps in the history of the tab. This script only replaces the current entry, so
 * one Back undoes one step of the user.
 */
export const controlScript = `const pollMs = 250
// Red is reserved for lost requests.
const hues = [75, 250, 160, 305, 205, 335, 125, 100, 275]
const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)')
const frame = document.querySelector('iframe')
const byId = id => document.getElementById(id)
const panels = new Map()
// The node whose dashboard is in the frame, and the failed node that was there before.
let viewed
let failed
let firstEpoch

// Screen readers repeat a status whenever its text is replaced.
function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text
}

function colour(element, name) {
  element.classList.add('coloured')
  element.style.setProperty('--hue', hues[[...panels.keys()].indexOf(name) % hues.length])
}

function panelOf(name) {
  if (panels.has(name)) return panels.get(name)

  const panel = document.querySelector('template').content.firstElementChild.cloneNode(true)
  panel.setAttribute('aria-label', name)
  panel.querySelector('b').textContent = name
  for (const button of panel.querySelectorAll('button'))
    button.onclick = () => fetch('nodes/' + name + '/' + button.value, { method: 'POST' })

  byId('nodes').append(panel)
  panels.set(name, panel)
  colour(panel, name)
  return panel
}

function showNode({ name, state, isOwner }) {
  const panel = panelOf(name)
  const isUp = state === 'up'
  panel.classList.toggle('owner', isOwner)
  panel.querySelector('.state').className = isUp ? 'state alive' : 'state dead'
  panel.querySelector('.state span').textContent = isUp ? state : 'down: ' + state

  for (const button of panel.querySelectorAll('button'))
    button.disabled = button.value === 'restore' ? isUp : !isUp
}

function showStrip(id, { spanMs, bars, gaps }) {
  const marks = [...bars, ...gaps].map(({ node, from, to }) => {
    const mark = document.createElement('i')
    mark.style.left = (100 * from) / spanMs + '%'
    mark.style.right = 100 - (100 * to) / spanMs + '%'
    if (node) colour(mark, node)
    else mark.className = 'lost'
    return mark
  })
  byId(id).replaceChildren(...marks)
}

function showLive(strip) {
  showStrip('live', strip)
  // The strip overhangs its window by one step, and slides in until the next poll.
  const step = (100 * pollMs) / strip.spanMs + '%'
  byId('live').style.left = '-' + step
  if (!reducedMotion.matches) byId('live').animate({ translate: [step, '0%'] }, pollMs)
}

function showTransition({ from, to, downtimeMs, strip }) {
  const time = downtimeMs < 1000 ? downtimeMs + ' ms' : (downtimeMs / 1000).toFixed(1) + ' s'
  showStrip('close-up', strip)
  setText('transition', from === to ? 'Last outage' : 'Last move')
  setText('downtime', downtimeMs > 0 ? time + ' downtime' : 'no request lost')
  byId('downtime').className = downtimeMs > 0 ? 'bad' : 'good'
  setText('from', from)
  setText('to', to)
}

function showOutage(downVips) {
  byId('outage').hidden = downVips.length === 0
  if (byId('down-vips').childElementCount === downVips.length) return

  const rows = downVips.map(({ address, service }) => {
    const row = byId('down-vip').content.firstElementChild.cloneNode(true)
    row.querySelector('b').textContent = address
    row.querySelector('.quiet').textContent = service
    return row
  })
  byId('down-vips').replaceChildren(...rows)
}

const pathOf = name => '/nodes/' + encodeURIComponent(name) + '/'

function writeUrl(hash) {
  history.replaceState(null, '', '?node=' + encodeURIComponent(viewed) + hash)
}

function loadFrame(hash) {
  // Without a fragment, the dashboard of the same node would be loaded again.
  frame.contentWindow.location.replace(pathOf(viewed) + (hash || '#'))
}

// Each node has its own dashboard. That of a failed node would show nothing new.
function showView(nodes, isServed) {
  const stateOf = name => nodes.find(node => node.name === name)?.state
  const wanted = viewed ?? new URLSearchParams(location.search).get('node')
  const candidates = [wanted, ...nodes.map(({ name }) => name).reverse()].filter(stateOf)
  const next = candidates.find(name => stateOf(name) === 'up') ?? candidates[0]
  if (next !== viewed) {
    failed = next !== wanted && stateOf(wanted) ? wanted : undefined
    viewed = next
    writeUrl(location.hash)
    loadFrame(location.hash)
  }

  const state = stateOf(viewed)
  if (state !== 'up' || stateOf(failed) === 'up') failed = undefined
  byId('switched').hidden = !failed
  setText('switched', failed ? 'The speaker of ' + failed + ' is unreachable. This is the view from ' + viewed + '.' : '')
  // The dashboard of a speaker that has exited says that it is out of date. A frozen or cut-off speaker may still report its VIPs as serving.
  frame.hidden = state !== 'up' && !(state === 'not running' && isServed)
}

function showEnd() {
  setText('client', 'The demo has ended.')
  for (const button of byId('nodes').querySelectorAll('button')) button.disabled = true
}

function show({ epoch, nodes, client, isServed, downVips, live, transition }) {
  // A restarted demo has its own history, and may have other nodes.
  firstEpoch ??= epoch
  if (epoch !== firstEpoch) {
    clearInterval(poller)
    return location.reload()
  }

  for (const node of nodes) showNode(node)
  setText('client', client)
  showLive(live)
  if (transition) showTransition(transition)
  showOutage(downVips)
  showView(nodes, isServed)
}

function followDashboard() {
  const app = frame.contentDocument?.querySelector('.app')
  if (!app) return
  document.documentElement.dataset.theme = frame.contentDocument.documentElement.dataset.theme
  frame.style.setProperty('--content-height', app.offsetHeight + 2 + 'px')
}

frame.onload = () => {
  if (viewed === undefined || !frame.contentDocument) return
  const { location: framed } = frame.contentWindow
  if (!framed.pathname.startsWith('/nodes/')) return
  // Back has restored an entry from before the viewed node was switched. Only its hash still applies.
  if (framed.pathname !== pathOf(viewed)) return loadFrame(framed.hash)

  const link = Object.assign(document.createElement('link'), { rel: 'stylesheet', href: '/frame.css' })
  frame.contentDocument.head.append(link)
  frame.contentWindow.addEventListener('hashchange', () => writeUrl(framed.hash))
  writeUrl(framed.hash)
}

// The user has edited the URL, or has gone back over such an edit.
addEventListener('hashchange', () => {
  if (viewed !== undefined && frame.contentDocument?.location.hash !== location.hash) loadFrame(location.hash)
})

const poller = setInterval(() => {
  followDashboard()
  fetch('state')
    .then(response => response.json())
    .then(show, showEnd)
}, pollMs)
`
