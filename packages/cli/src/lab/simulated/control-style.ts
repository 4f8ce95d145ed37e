/** The style sheet of the control page. Extends the dashboard's page.css, which defines the colours, the font, `.state` and `.tag`. */
export const controlStyle = `body { display: flex; flex-direction: column }
iframe { flex: 1; min-height: 460px; border: 0; border-top: 1px solid var(--strong-line) }
iframe[hidden], .controls [hidden] { display: none }

.controls { display: grid; gap: 12px; width: 100%; max-width: 1760px; margin: 0 auto; padding: 14px 20px 16px }
.controls p { display: flex; flex-wrap: wrap; align-items: baseline; gap: 0 10px; margin: 0 }
.controls strong { font-size: 15px; font-weight: 650 }
.card { display: grid; align-content: space-between; gap: 8px; padding: 11px 16px 12px; background: var(--sheet); border: 1px solid var(--line); border-radius: 10px }
.coloured { --node: light-dark(oklch(0.52 0.13 var(--hue)), oklch(0.76 0.12 var(--hue))) }

.strips { display: grid; grid-template-columns: repeat(3, 1fr); gap: 12px }
.strips > :first-child { grid-column: span 2 }
.strip { position: relative; height: 64px; overflow: hidden; border-radius: 4px }
.strip > div, .strip i { position: absolute; inset: 0 }
.strip .coloured { background: var(--node); border-right: 1px solid color-mix(in srgb, var(--sheet) 40%, var(--node)) }
.strip .lost { background: var(--bad-soft); border-bottom: 3px solid var(--bad) }
#close-up:empty { border: 1px dashed var(--strong-line); border-radius: 4px }
#close-up:empty::after { content: "Cut the link of the owner."; display: grid; place-items: center; height: 100%; color: var(--quiet) }
#downtime { margin-left: auto; line-height: 1 }
.axis { justify-content: space-between; min-height: 18px; font-size: 12px; color: var(--quiet) }

#nodes { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(340px, 100%), 1fr)); gap: 12px }
.machine p { align-items: center }
.machine b::before { content: ""; display: inline-block; width: 11px; height: 11px; margin-right: 7px; background: var(--node); border-radius: 2px }
.machine .tag { margin-left: auto; font-weight: 600; color: var(--sheet); background: var(--node) }
.machine:not(.owner) .tag { display: none }
.machine.owner { border-color: var(--node); box-shadow: 0 0 0 1px var(--node) }
.machine:has(.dead) { border-color: var(--bad); border-style: dashed }

#outage { border-color: var(--bad) }
#outage ul { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(280px, 100%), 1fr)); gap: 4px 12px; margin: 0; padding: 0 }
#outage li { display: flex; align-items: baseline; gap: 10px }

.actions { display: flex; flex-wrap: wrap; gap: 6px }
.actions button { padding: 4px 9px; font-size: 12.5px; background: var(--raised); border: 1px solid var(--strong-line); border-radius: 7px }
.actions button:enabled:hover { color: var(--accent); border-color: var(--accent) }
.actions button:disabled { color: var(--quiet); background: none; border-color: var(--line); opacity: 0.6; cursor: default }
.actions button[value="restore"]:enabled { color: var(--accent); background: var(--accent-soft); border-color: var(--accent) }

@media (max-width: 980px) {
  iframe { flex: none; height: var(--content-height) }
  .controls { padding-inline: 12px }
  .card { padding-inline: 12px }
  .strips { display: flex; flex-direction: column }
  .strip { height: 44px }
  .actions button { flex: auto; padding: 6px }
}
`

/** Added to the framed dashboard. The client measures the downtime, so a speaker's estimate would be a second time for one failover. */
export const frameStyle = '.timeline .gap { display: none }\n'
