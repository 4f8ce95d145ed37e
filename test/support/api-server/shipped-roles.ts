import type { NewObject } from '@carillon/test-apiserver'
import { kustomized } from './kustomize.ts'

/** The ServiceAccounts in `metallb-system` to which the shipped roles are bound. */
export const accounts = { controller: 'carillon-controller', speaker: 'carillon-speaker' } as const

/** The ServiceAccounts, roles and bindings of the kustomize base. */
export const shippedRoles = (): readonly NewObject[] =>
  kustomized('base').filter(({ kind }) =>
    /^(?:ServiceAccount|(?:Cluster)?Role(?:Binding)?)$/.test(String(kind)),
  )
