import type { FieldPath } from '../../resources/field-path.ts'
import type { BFDProfile } from '../../resources/types.generated.ts'
import type { BfdProfile } from '../config.ts'

/** Parses a BFD profile, with the defaults of FRR, which MetalLB uses. */
export function parseBfdProfile({ metadata, spec }: BFDProfile, path: FieldPath): BfdProfile {
  const within = (
    field: 'receiveInterval' | 'transmitInterval' | 'echoInterval' | 'detectMultiplier' | 'minimumTtl',
    min: number,
    max: number,
    fallback: number,
  ): number => {
    const value = spec[field] ?? fallback
    if (!(Number.isInteger(value) && value >= min && value <= max)) {
      path.at(field).error(`${value} is out of range: it must be from ${min} to ${max}`)
    }
    return value
  }
  return {
    name: metadata.name,
    receiveIntervalMs: within('receiveInterval', 10, 60_000, 300),
    transmitIntervalMs: within('transmitInterval', 10, 60_000, 300),
    detectMultiplier: within('detectMultiplier', 2, 255, 3),
    echoIntervalMs: within('echoInterval', 10, 60_000, 50),
    echoMode: spec.echoMode ?? false,
    passiveMode: spec.passiveMode ?? false,
    minimumTtl: within('minimumTtl', 1, 254, 254),
  }
}
