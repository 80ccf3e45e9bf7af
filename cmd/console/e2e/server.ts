import type { AddressInfo } from 'node:net';
import { startMuster, type Running } from '../scripts/muster.js';

/**
 * Starts Muster and returns where its console is. With CONSOLE_PREVIEW=1 that is the last `npm run build` in front of it, so that a
 * change of the console needs no new program.
 */
export async function startServer(args: string[]): Promise<Running> {
  const muster = await startMuster(args);
  if (!process.env.CONSOLE_PREVIEW) return muster;
  const [{ preview }, { proxyTo }] = await Promise.all([import('vite'), import('../vite.config')]);
  const front = await preview({ logLevel: 'silent', preview: { host: '127.0.0.1', port: 0, proxy: proxyTo(muster.url) } });
  const stop = async () => {
    await front.close();
    await muster.stop();
  };
  return { ...muster, url: `http://127.0.0.1:${(front.httpServer.address() as AddressInfo).port}`, stop };
}
