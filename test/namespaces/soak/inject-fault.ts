import { edited } from './desired-state.ts'
import {
  apiUnreachable,
  type Fault,
  type NodeFault,
  type SharedFault,
  type Undo,
  undoSteps,
} from './fault.ts'
import { pause } from './pause.ts'
import type { SoakLab } from './soak-lab.ts'
import type { SoakNode } from './soak-node.ts'

/** Marks a stopped node as down, and returns a step that restarts its speaker and waits until it responds. */
const restart = (lab: SoakLab, node: SoakNode): Undo => {
  lab.down.set(node.name, 'ended')
  return undoSteps(async () => {
    lab.start(node)
    await node.ready()
    lab.down.delete(node.name)
  })
}

const back = (lab: SoakLab, node: SoakNode, why: string, undo: () => Promise<unknown>): Undo => {
  lab.down.set(node.name, why)
  return undoSteps(async () => {
    await undo()
    lab.down.delete(node.name)
  })
}

const link = (lab: SoakLab, node: SoakNode, state: 'up' | 'down'): Promise<string> =>
  lab.net.ipIn(node.name, 'link', 'set', 'eth0', state)

const onNode: Readonly<Record<NodeFault, (lab: SoakLab, node: SoakNode, ms: number) => Promise<Undo>>> = {
  async kill(lab, node) {
    const undo = restart(lab, node)
    await node.process.end('SIGKILL')
    return undo
  },
  async stop(lab, node) {
    const undo = restart(lab, node)
    await node.process.end('SIGTERM')
    return undo
  },
  async freeze(lab, node) {
    node.process.signal('SIGSTOP')
    return back(lab, node, 'frozen', async () => node.process.signal('SIGCONT'))
  },
  async cut(lab, node) {
    node.process.allowErrors(apiUnreachable)
    await lab.disconnect(node.name)
    return back(lab, node, 'cut off', () => lab.reconnect(node.name))
  },
  async unplug(lab, node) {
    node.process.allowErrors(apiUnreachable)
    const { bridge, port } = lab.port(node.name)
    await lab.net.ipIn(bridge, 'link', 'set', port, 'down')
    return back(lab, node, 'without carrier', async () => {
      await lab.net.ipIn(bridge, 'link', 'set', port, 'up')
    })
  },
  async flap(lab, node, ms) {
    node.process.allowErrors(apiUnreachable)
    const flaps = 4
    for (let i = 0; i < flaps; i++) {
      await link(lab, node, 'down')
      await pause(ms / flaps / 2)
      await link(lab, node, 'up')
      await pause(ms / flaps / 2)
    }
    return undoSteps()
  },
  async clockStep(_lab, node, ms) {
    node.process.stepClock(ms % 2 === 0 ? 86_400 : -86_400)
    return undoSteps(() => node.process.stepClock(0))
  },
  async descriptors(lab, node, ms) {
    node.process.allowErrors(/EMFILE|too many open files/i)
    await node.process.limitFiles(3)
    lab.holdConnections(node, ms / 1000)
    return undoSteps(() => node.process.limitFiles(undefined))
  },
}

async function onAll(lab: SoakLab, fault: SharedFault, choice: number): Promise<Undo> {
  if (fault === 'edit') {
    const before = lab.wanted
    await lab.want(edited(before, [...lab.nodes.keys()], choice))
    return undoSteps(() => lab.want(before))
  }
  if (fault === 'router') {
    await lab.router.kill()
    lab.down.set('router', 'ended')
    return undoSteps(async () => {
      await lab.router.start()
      lab.down.delete('router')
    })
  }
  return lab.source.inject(fault, choice)
}

/** Injects a fault and returns its undo step. */
export function injectFault(lab: SoakLab, fault: Fault): Promise<Undo> {
  return 'node' in fault
    ? onNode[fault.kind](lab, lab.node(fault.node), fault.ms)
    : onAll(lab, fault.kind, fault.choice)
}
