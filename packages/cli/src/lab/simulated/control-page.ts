// The page around the dashboard of a simulated node: buttons that fail and restore nodes, and what the client gets.

const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Carillon demo</title>
<link rel="stylesheet" href="demo.css">
<script src="demo.js" type="module"></script>
<header>
  <p><strong>Simulated machines.</strong> <span id="client" role="status"></span></p>
  <div id="nodes"></div>
</header>
<iframe title="Dashboard"></iframe>
<template>
  <fieldset>
    <legend></legend>
    <button value="cut">Cut the link</button>
    <button value="kill">kill -9</button>
    <button value="freeze">Freeze</button>
    <button value="stop">Stop</button>
    <button value="restore">Restore</button>
  </fieldset>
</template>
`

const css = `body { margin: 0; height: 100vh; display: flex; flex-direction: column; font: 14px system-ui, sans-serif }
header { padding: 0 16px 12px; border-bottom: 1px solid #8886 }
#nodes { display: flex; flex-wrap: wrap; gap: 8px }
fieldset { border: 1px solid #8886; border-radius: 6px }
fieldset.failed { border-color: #d33 }
iframe { flex: 1; border: 0 }
`

const script = `const frame = document.querySelector('iframe')
const panels = new Map()
let shown

function panelOf(name) {
  if (panels.has(name)) return panels.get(name)
  const panel = document.querySelector('template').content.firstElementChild.cloneNode(true)
  panel.name = name
  for (const button of panel.querySelectorAll('button'))
    button.onclick = () => fetch('nodes/' + name + '/' + button.value, { method: 'POST' })
  document.getElementById('nodes').append(panel)
  panels.set(name, panel)
  return panel
}

function show({ nodes, client }) {
  for (const { name, state } of nodes) {
    const panel = panelOf(name)
    panel.className = state === 'up' ? '' : 'failed'
    panel.querySelector('legend').textContent = name + ': ' + state
    for (const button of panel.querySelectorAll('button'))
      button.disabled = (button.value === 'restore') === (state === 'up')
  }
  // Each node has its own dashboard. That of a failed node would show nothing new.
  const up = nodes.filter(({ state }) => state === 'up').map(({ name }) => name)
  if (up.length > 0 && !up.includes(shown)) {
    shown = up.at(-1)
    frame.src = 'nodes/' + shown + '/'
  }
  return client
}

setInterval(async () => {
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
