// The page around the dashboard of a simulated node: buttons that fail and restore nodes, and what the client gets.
import { labAddresses } from '../failover-lab.ts'
import type { PinnedService } from '../manifests.ts'
import { controlScript } from './control-script.ts'
import { controlStyle, frameStyle } from './control-style.ts'
import { liveSpanMs } from './request-strip.ts'
import { requestIntervalMs } from './web-traffic.ts'

const [vip] = labAddresses

/** Shows a VIP that is down while the other nodes are healthy. The client does not use it. */
export const pinnedService: PinnedService = { name: 'registry', address: '10.77.0.120', node: 'node-a' }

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
  <p><strong>Simulated machines</strong> <span class="quiet">A client sends a request to ${vip} every ${requestIntervalMs} ms. kill -9, Freeze and Stop affect only the speaker, not the web server. Only ${pinnedService.node} may announce ${pinnedService.name}.</span></p>
  <div class="strips">
    <div class="card">
      <p><b>Requests</b> <span id="client" role="status"></span></p>
      <div class="strip" role="img" aria-label="Recent requests, coloured by the node that answered"><div id="live"></div></div>
      <p class="axis"><span>${liveSpanMs / 1000} s ago</span> <span>now</span></p>
    </div>
    <div class="card">
      <p><b id="transition">Last move</b> <span class="quiet">close-up</span> <strong id="downtime" role="status"></strong></p>
      <div class="strip"><div id="close-up"></div></div>
      <p class="axis"><span id="from"></span> <span id="to"></span></p>
    </div>
  </div>
  <div id="nodes"></div>
  <section id="outage" class="card" role="alert" hidden>
    <p><strong class="bad">All VIPs are down</strong> <span>No node can announce them. Restore a node.</span></p>
    <ul id="down-vips"></ul>
  </section>
  <p id="switched" class="quiet" role="status" hidden></p>
</header>
<iframe title="Dashboard"></iframe>
<template>
  <div class="card machine" role="group">
    <p><b></b> <span class="state"><i></i><span></span></span> <span class="tag">owner of ${vip}</span></p>
    <div class="actions">
      <button value="cut">Cut the link</button>
      <button value="kill">kill -9</button>
      <button value="freeze">Freeze</button>
      <button value="stop">Stop</button>
      <button value="restore">Restore</button>
    </div>
  </div>
</template>
<template id="down-vip">
  <li><span class="state dead"><i></i>down</span> <b></b> <span class="quiet"></span></li>
</template>
`

/** The files of the page, by path. */
export const controlFiles: Readonly<Record<string, { readonly type: string; readonly body: string }>> = {
  '/': { type: 'text/html; charset=utf-8', body: html },
  '/demo.css': { type: 'text/css; charset=utf-8', body: controlStyle },
  '/frame.css': { type: 'text/css; charset=utf-8', body: frameStyle },
  '/demo.js': { type: 'text/javascript; charset=utf-8', body: controlScript },
}
