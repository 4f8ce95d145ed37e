import { assertNoFieldsLeft } from '@carillon/runtime/unstable'
import type { FieldPath } from '../../resources/field-path.ts'
import type { L2Advertisement } from '../../resources/types.generated.ts'
import { invalidValue } from '../../resources/value-kinds.ts'
import type { L2Ad } from '../config.ts'
import { isInterfaceName } from '../interface-name.ts'
import { compileSelector, compileSelectors, isBroken } from '../selector.ts'

/** Parses a layer 2 advertisement, except for its selection of pools (`selectPools`). */
export function parseL2Advertisement({ metadata, spec }: L2Advertisement, path: FieldPath): L2Ad {
  const {
    nodeSelectors,
    serviceSelectors,
    interfaces = [],
    preferredNodeSelectors = [],
    ipAddressPools,
    ipAddressPoolSelectors,
    ...rest
  } = spec
  assertNoFieldsLeft(rest)
  const preferences = path.at('preferredNodeSelectors')
  for (const [i, name] of interfaces.entries())
    if (!isInterfaceName(name))
      path.at('interfaces').at(i).warning(invalidValue('interface', name), 'badValue')
  return {
    name: metadata.name,
    nodeSelectors: compileSelectors(nodeSelectors, path.at('nodeSelectors')),
    serviceSelectors: compileSelectors(serviceSelectors, path.at('serviceSelectors')),
    interfaces: [...new Set(interfaces)],
    // An invalid preference is ignored; the rest of the advertisement remains valid.
    preferences: preferredNodeSelectors.flatMap(({ weight, preference }, i) => {
      const at = preferences.at(i)
      const weighs = Number.isInteger(weight) && weight >= 1 && weight <= 100
      if (!weighs) at.at('weight').error(`${weight} is not a valid weight: it must be from 1 to 100`, 'none')
      const selector = compileSelector(preference, at.at('preference'), 'none')
      return weighs && !isBroken(selector) ? [{ weight, selector }] : []
    }),
  }
}
