import type { BpfInstruction } from '@carillon/runtime'

// The classic BPF instructions in use (linux/bpf_common.h).
const LOAD_WORD = 0x20
const LOAD_HALF = 0x28
const LOAD_BYTE = 0x30
const SUBTRACT = 0x14
const JUMP = 0x05
const JUMP_EQUAL = 0x15
const JUMP_GREATER_OR_EQUAL = 0x35
const RETURN = 0x06

// A conditional jump reaches 255 instructions; two may be inserted before it is written.
const REACH = 253

/** A jump target: a return instruction, or code written before (and so executed after). */
export type Target = 'accept' | 'reject' | number

/**
 * Writes a BPF program backwards, since jumps only lead forward: each method prepends instructions and
 * returns their position as a target for later ones.
 */
export class BpfWriter {
  /** Last instruction first, so that positions stay valid. */
  readonly #reversed: BpfInstruction[] = []
  /** For each target, the most recently written instruction that stands in for it: a return or a trampoline jump. */
  readonly #trampolines = new Map<Target, number>()

  finish(): readonly BpfInstruction[] {
    return this.#reversed.toReversed()
  }

  #add(code: number, k: number, jt = 0, jf = 0): number {
    return this.#reversed.push({ code, jt, jf, k }) - 1
  }

  /** The jump offset from the next instruction to be written to position `at`. */
  #skip(at: number): number {
    return this.#reversed.length - 1 - at
  }

  /**
   * Returns a position within conditional jump range that is, or leads to, `target`. Writes a return or a
   * trampoline if needed.
   */
  #near(target: Target): number {
    const known = this.#trampolines.get(target) ?? (typeof target === 'number' ? target : undefined)
    if (known !== undefined && this.#skip(known) <= REACH) return known
    const added =
      typeof target === 'number'
        ? this.#add(JUMP, this.#skip(target))
        : this.#add(RETURN, target === 'accept' ? 0xffffffff : 0)
    this.#trampolines.set(target, added)
    return added
  }

  #branch(code: number, k: number, yes: Target, no: Target): number {
    const onYes = this.#near(yes)
    const onNo = this.#near(no)
    return this.#add(code, k, this.#skip(onYes), this.#skip(onNo))
  }

  /** Makes the next instruction to be written fall through to `target`, inserting an unconditional jump if needed. */
  #then(target: Target): void {
    const at = this.#near(target)
    if (this.#skip(at) > 0) this.#add(JUMP, this.#skip(at))
  }

  equal(k: number, yes: Target, no: Target): number {
    return this.#branch(JUMP_EQUAL, k, yes, no)
  }

  /** Branches on an unsigned `>=` comparison with `k`. */
  atLeast(k: number, yes: Target, no: Target): number {
    return this.#branch(JUMP_GREATER_OR_EQUAL, k, yes, no)
  }

  /** Loads 4, 2 or 1 bytes of the frame, then continues at `next`. The kernel rejects a frame that is too short for the load. */
  load(bytes: 4 | 2 | 1, offset: number, next: Target): number {
    this.#then(next)
    return this.#add(bytes === 4 ? LOAD_WORD : bytes === 2 ? LOAD_HALF : LOAD_BYTE, offset)
  }

  subtract(k: number, next: Target): number {
    this.#then(next)
    return this.#add(SUBTRACT, k)
  }
}
