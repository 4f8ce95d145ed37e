import type { SnapshotTranslation as Translation } from '@carillon/core'
import type { KubeObject } from '../client/object.ts'
import type { ResourceType } from '../client/resource-type.ts'

/** Translates another project's objects into the resources of a snapshot. */
export interface SnapshotTranslation extends Translation<ResourceType, KubeObject> {}
