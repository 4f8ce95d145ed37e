// The page around the dashboard of a simulated node: buttons that fail and restore nodes, and what the client gets.

const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Carillon demo</title>
<link rel="icon" href="icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="page.css">
<link rel="stylesheet" href="demo.css">
<script src="demo.js" type="module"></script>
<header class="controls">
  <p><strong>Simulated machines</strong> <span id="client" role="status"></span></p>
  <div id="nodes"></div>
</header>
<iframe title="Dashboard"></iframe>
<template>
  <div class="machine" role="group">
    <p><b></b> <span class="state"><i></i><span></span></span></p>
    <div class="actions">
      <button value="cut">Cut the link</button>
      <button value="kill">kill -9</button>
      <button value="freeze">Freeze</button>
      <button value="stop">Stop</button>
      <button value="restore">Restore</button>
    </div>
  </div>
</template>
`

/** Extends page.css, the style sheet of the dashboard, which defines the colours, the font and `.state`. */
const css = `body { display: flex; flex-direction: column }
iframe { flex: 1; min-height: 420px; border: 0; border-top: 1px solid var(--strong-line) }

.controls { width: 100%; max-width: 1760px; margin: 0 auto; padding: 12px 20px 14px }
.controls p { display: flex; flex-wrap: wrap; align-items: baseline; gap: 0 12px; margin: 0 0 8px }
.controls strong { font-size: 15px; font-weight: 650 }
#nodes { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(340px, 100%), 1fr)); gap: 12px }

.machine { padding: 9px 16px 12px; background: var(--sheet); border: 1px solid var(--line); border-radius: 10px }
.machine:has(.dead) { border-color: var(--bad) }

.actions { display: flex; flex-wrap: wrap; gap: 6px }
.actions button { padding: 4px 9px; font-size: 12.5px; background: var(--raised); border: 1px solid var(--strong-line); border-radius: 7px }
.actions button:enabled:hover { color: var(--accent); border-color: var(--accent) }
.actions button:disabled { color: var(--quiet); background: none; border-color: var(--line); opacity: 0.6; cursor: default }
.actions button[value="restore"]:enabled { color: var(--accent); background: var(--accent-soft); border-color: var(--accent) }
`

const script = `const frame = document.querySelector('iframe')
const panels = new Map()
let shown

function panelOf(name) {
  if (panels.has(name)) return panels.get(name)

  const panel = document.querySelector('template').content.firstElementChild.cloneNode(true)
  panel.setAttribute('aria-label', name)
  panel.querySelector('b').textContent = name
  for (const button of panel.querySelectorAll('button'))
    button.onclick = () => fetch('nodes/' + name + '/' + button.value, { method: 'POST' })

  document.getElementById('nodes').append(panel)
  panels.set(name, panel)
  return panel
}

function showNode({ name, state }) {
  const panel = panelOf(name)
  const isUp = state === 'up'
  panel.querySelector('.state').className = isUp ? 'state alive' : 'state dead'
  panel.querySelector('.state span').textContent = state

  for (const button of panel.querySelectorAll('button'))
    button.disabled = button.value === 'restore' ? isUp : !isUp
}

function show({ nodes, client }) {
  for (const node of nodes) showNode(node)

  // Each node has its own dashboard. That of a failed node would show nothing new.
  const up = nodes.filter(({ state }) => state === 'up').map(({ name }) => name)
  if (up.length > 0 && !up.includes(shown)) {
    shown = up.at(-1)
    frame.src = 'nodes/' + shown + '/'
  }
  return client
}

function followDashboardTheme() {
  const theme = frame.contentDocument?.documentElement?.dataset.theme
  if (theme) document.documentElement.dataset.theme = theme
}

setInterval(async () => {
  followDashboardTheme()

  const state = fetch('state').then(response => response.json())
  document.getElementById('client').textContent = await state.then(show, () => 'The demo has ended.')
}, 250)
`

/** The files of the page, by path. */
export const controlFiles: Readonly<Record<string, { readonly type: string; readonly body: string }>> = {
  '/': { type: 'text/html; charset=utf-8', body: html },
  '/demo.css': { type: 'text/css; charset=utf-8', body: css },
  '/demo.js': { type: 'text/javascript; charset=utf-8', body: script },
}
