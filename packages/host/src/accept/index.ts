export type { DeliveryBackend } from './delivery-backend.ts'
export { LocalDelivery } from './local-delivery.ts'
export { type LocalDeliveryOptions, openLocalDelivery } from './open-local-delivery.ts'
export { removeStaleState } from './stale-state.ts'
