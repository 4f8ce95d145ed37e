import { type Finding, findingsOf } from './finding.ts'

const finding = findingsOf('privileges')

/** The scheduling state of a process, and the settings that restrict it. */
export interface RealTimeFacts {
  /** The running speaker, or this process if no speaker is visible. */
  readonly of: 'speaker' | 'this process'
  /** Whether a thread of it has real-time priority. */
  readonly isRealTime: boolean
  /** Whether it has CAP_SYS_NICE. */
  readonly isCapable: boolean
  /** Real-time budget of its cgroup, in microseconds per second; undefined if the kernel has no such limit. */
  readonly budgetUs: number | undefined
  /** Whether a seccomp filter is active. */
  readonly isFiltered: boolean
}

/** Whether the network thread has real-time priority, which keeps a busy node responsive, and if not, why. */
export function checkRealTime(facts: RealTimeFacts | undefined): Finding {
  const subject = 'real-time priority'
  if (!facts) return finding(subject, 'skipped', 'cannot be read here: that needs Linux and /proc')
  const { of, isRealTime } = facts
  if (isRealTime)
    return finding(subject, 'ok', of === 'speaker' ? 'the running speaker has it' : 'a speaker would get it')
  const summary = of === 'speaker' ? 'the running speaker does not have it' : 'a speaker would not get it'
  const { because, advice } = reason(facts)
  return finding(subject, 'warning', `${summary}: ${because}. A busy node may answer late`, advice)
}

function reason({ of, isCapable, budgetUs, isFiltered }: RealTimeFacts): { because: string; advice: string } {
  if (!isCapable)
    return {
      because: 'CAP_SYS_NICE is missing',
      advice: 'grant it: AmbientCapabilities in systemd, securityContext.capabilities.add in a pod',
    }
  if (budgetUs === 0)
    return {
      because: 'its cgroup gives no time to real-time threads (cpu.rt_runtime_us is 0)',
      advice:
        'use a kernel without CONFIG_RT_GROUP_SCHED, or write a number to that file of this cgroup and those above',
    }
  if (isFiltered || of === 'this process')
    return {
      because: 'a seccomp filter denies it, or the kernel denies it to this cgroup (CONFIG_RT_GROUP_SCHED)',
      advice:
        'allow sched_setscheduler: SystemCallFilter and RestrictRealtime in systemd, seccompProfile in a pod; a cgroup needs cpu.rt_runtime_us, or a kernel without that option',
    }
  return {
    because: 'it has just started, or uses more than half a CPU',
    advice: 'check again in a few seconds',
  }
}
