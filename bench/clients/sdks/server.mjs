// node server.mjs segment|rudder URL KEY: one customer's visit through an SDK for Node.js.
import Rudder from '@rudderstack/rudder-sdk-node'
import { Analytics } from '@segment/analytics-node'

const [name, url, key] = process.argv.slice(2)
const sdk = name === 'segment' ? new Analytics({ writeKey: key, host: url }) : new Rudder(key, { dataPlaneUrl: url, logLevel: 'error' })
const userId = name, anonymousId = `${name}-device`

sdk.page({ anonymousId, name: 'Home' })
await sdk.flush()
sdk.identify({ userId, anonymousId, traits: { plan: 'pro', address: { city: 'Oslo' } } })
sdk.track({
  userId, event: 'Order Completed', timestamp: new Date('2026-01-02T03:04:05Z'),
  properties: { orderId: 'o1', total: 27.5, products: [{ sku: 'a', price: 19 }, { sku: 'b', price: 8.5 }] },
})
sdk.group({ userId, groupId: 'g1' })
sdk.screen({ anonymousId: `${name}-phone`, name: 'Cart' })
await sdk.flush()
sdk.alias({ userId, previousId: `${name}-phone` })
await sdk.flush()
