import { defineConfig } from 'vitest/config';

/** Passes the API's requests on to a server. It would refuse the Origin of the development server. */
export function proxyTo(server: string) {
  return { '/v1': { target: server, changeOrigin: true, headers: { Origin: server } } };
}

export default defineConfig({
  base: './',
  cacheDir: 'src/api/generated/vite',
  html: { cspNonce: 'MUSTER_NONCE' }, // the server puts a new one in its place for each request
  build: {
    outDir: '../../cluster/httpd/console/built/site',
    emptyOutDir: true,
    target: 'es2022',
    // The first with light-dark(). For older ones it is rewritten, and then ignores the color-scheme of a part of the page.
    cssTarget: ['chrome123', 'firefox120', 'safari17.5'],
    assetsInlineLimit: 0, // the Content-Security-Policy allows no data: URLs
    reportCompressedSize: false,
    rolldownOptions: { checks: { moduleLevelDirective: false } }, // "use client" means nothing here
  },
  server: { host: '127.0.0.1', proxy: proxyTo(process.env.MUSTER_URL ?? 'http://127.0.0.1:7070') },
  test: { include: ['src/**/*.test.ts'], isolate: false, fileParallelism: false, testTimeout: 120_000 },
});
