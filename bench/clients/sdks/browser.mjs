// node browser.mjs CHROMIUM PORT URL KEY: the same visit in a browser, on a page that is served on a port of its own, and so from another origin.
import { createServer } from 'node:http'
import { build } from 'esbuild'
import { chromium } from 'playwright-core'

const [executablePath, port, url, key] = process.argv.slice(2)
const entry = `import { AnalyticsBrowser } from '@segment/analytics-next'; window.AnalyticsBrowser = AnalyticsBrowser`
const { outputFiles: [script] } = await build({ stdin: { contents: entry, resolveDir: '.' }, bundle: true, write: false })
const site = createServer((request, response) => {
  const isScript = request.url === '/sdk.js'
  response.writeHead(200, { 'Content-Type': isScript ? 'text/javascript' : 'text/html' }).end(isScript ? script.text : '<script src="/sdk.js"></script>')
}).listen(Number(port), '127.0.0.1')

// The browser reaches nothing but loopback. It does not know the authority that the server has made for this run.
const args = ['--disable-background-networking', '--disable-component-update', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']
const browser = await chromium.launch({ executablePath, args, timeout: 0 })
try {
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage()
  await page.goto(`http://127.0.0.1:${port}/?utm_campaign=winter`, { timeout: 0 })
  await page.evaluate(async ([writeKey, cdnURL]) => {
    const [sdk] = await window.AnalyticsBrowser.load({ writeKey, cdnURL })
    await sdk.page('Home')
    await sdk.screen('Cart')
    await sdk.alias('browser')
    await sdk.identify('browser', { plan: 'pro', address: { city: 'Oslo' } })
    await sdk.track('Order Completed', { orderId: 'o1', total: 27.5, products: [{ sku: 'a', price: 19 }, { sku: 'b', price: 8.5 }] },
      { timestamp: new Date('2026-01-02T03:04:05Z') })
    await sdk.group('g1')
  }, [key, url])
} finally {
  await browser.close()
  site.close()
}
