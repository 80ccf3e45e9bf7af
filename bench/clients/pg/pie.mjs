// node pie.mjs CHROMIUM URL COOKIE SHARES: opens a pie chart of Superset, and waits until its slices have the shares, a JSON list from the
// smallest up. SUPERSET_SHOT names a file for a picture of the page.
import { createRequire } from 'node:module'

const { chromium } = createRequire(import.meta.url)('playwright-core') // import does not look in NODE_PATH
const [executablePath, url, cookie, shares] = process.argv.slice(2)

// Runs in the page. A slice is a colour that covers a good part of the canvas.
function isDrawn(wanted) {
  const canvas = document.querySelector('.chart-container canvas')
  if (!canvas?.width) return false
  const areas = new Map()
  const pixels = new Uint32Array(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.buffer)
  for (const colour of pixels) if (colour) areas.set(colour, (areas.get(colour) ?? 0) + 1)
  const slices = [...areas.values()].filter((area) => area > pixels.length / 200).sort((a, b) => a - b)
  const pie = slices.reduce((a, b) => a + b, 0)
  return slices.length === wanted.length && slices.every((area, i) => Math.abs(area / pie - wanted[i]) < 0.01)
}

const args = ['--disable-background-networking', '--disable-component-update', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']
const browser = await chromium.launch({ executablePath, args, timeout: 0 })
try {
  const context = await browser.newContext({ viewport: { width: 1400, height: 900 } })
  await context.addCookies([{ name: 'session', value: cookie, url: new URL(url).origin }])
  const page = await context.newPage()
  await page.goto(url, { timeout: 0 })
  try {
    await page.waitForFunction(isDrawn, JSON.parse(shares), { polling: 500, timeout: 300_000 })
  } finally {
    if (process.env.SUPERSET_SHOT) await page.screenshot({ path: process.env.SUPERSET_SHOT })
  }
} finally {
  await browser.close()
}
