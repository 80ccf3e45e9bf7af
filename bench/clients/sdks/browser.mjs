// node browser.mjs SDK CHROMIUM PORT URL KEY: the same visit in a browser, on a page that is served on a port of its own, and so from another origin.
import { createServer } from 'node:http'
import { build } from 'esbuild'
import { chromium } from 'playwright-core'

const [name, executablePath, port, url, key] = process.argv.slice(2)
const order = { orderId: 'o1', total: 27.5, products: [{ sku: 'a', price: 19 }, { sku: 'b', price: 8.5 }] }
const traits = { plan: 'pro', address: { city: 'Oslo' } }
const orderedAt = '2026-01-02T03:04:05Z'

async function visitWithSegment({ key, url, name, traits, order, orderedAt }) {
  const [sdk] = await window.SDK.load({ writeKey: key, cdnURL: url })
  await sdk.page('Home')
  await sdk.screen('Cart')
  await sdk.alias(name)
  await sdk.identify(name, traits)
  await sdk.track('Order Completed', order, { timestamp: new Date(orderedAt) })
  await sdk.group('g1')
}

// This SDK has no screen, and its calls return before their messages have left.
async function visitWithRudder({ key, url, name, traits, order, orderedAt }) {
  const sdk = new window.SDK()
  const beacons = name === 'beacon' ? { useBeacon: true, beaconQueueOptions: { maxItems: 5 } } : {}
  sdk.load(key, url, { configUrl: url, ...beacons })
  sdk.page('Home')
  sdk.alias(name)
  sdk.identify(name, traits)
  sdk.track('Order Completed', order, { originalTimestamp: orderedAt })
  sdk.group('g1')
}

// Without /bundled, RudderStack's SDK fetches its plugins from that company's servers.
const rudder = { entry: `import { RudderAnalytics } from '@rudderstack/analytics-js/bundled'; window.SDK = RudderAnalytics`, visit: visitWithRudder }
const { entry, visit, lastPath } = {
  browser: { entry: `import { AnalyticsBrowser } from '@segment/analytics-next'; window.SDK = AnalyticsBrowser`, visit: visitWithSegment, lastPath: '/v1/g' },
  xhr: { ...rudder, lastPath: '/v1/group' },
  beacon: { ...rudder, lastPath: '/beacon/v1/batch' },
}[name]

const { outputFiles: [script] } = await build({ stdin: { contents: entry, resolveDir: '.' }, bundle: true, write: false })
const origin = `http://127.0.0.1:${port}`
// Without an icon of its own, the page has Chromium fetch one, which would count as a request of the SDK.
const html = '<link rel="icon" href="data:,"><script src="/sdk.js"></script>'
const site = createServer((request, response) => {
  const isScript = request.url === '/sdk.js'
  response.writeHead(200, { 'Content-Type': `${isScript ? 'text/javascript' : 'text/html'}; charset=utf-8` }).end(isScript ? script.text : html)
}).listen(Number(port), '127.0.0.1')

// The browser reaches nothing but the page and the server. It does not know the authority that the server has made for this run.
const args = ['--disable-background-networking', '--disable-component-update', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']
const browser = await chromium.launch({ executablePath, args, timeout: 0 })
try {
  const context = await browser.newContext({ ignoreHTTPSErrors: true })
  const page = await context.newPage()
  // A policy of the page blocks all other requests. Playwright's routes would answer the preflights in the server's place.
  const policy = `default-src 'none'; img-src data:; script-src ${origin}; connect-src ${new URL(url).origin}`
  await page.goto(`${origin}/?utm_campaign=winter`, { timeout: 0 })
  await page.evaluate((content) => {
    document.head.append(Object.assign(document.createElement('meta'), { httpEquiv: 'Content-Security-Policy', content }))
    window.blocked = []
    document.addEventListener('securitypolicyviolation', (event) => window.blocked.push(event.blockedURI))
  }, policy)
  const sent = page.waitForResponse((response) => response.request().method() === 'POST' && new URL(response.url()).pathname === lastPath, { timeout: 120_000 })
  await Promise.all([sent, page.evaluate(visit, { key, url, name, traits, order, orderedAt })])
  const blocked = await page.evaluate(() => window.blocked)
  if (blocked.length > 0) throw new Error(`the SDK asked others than the server: ${blocked.join(' ')}`)
} finally {
  await browser.close()
  site.close()
}
