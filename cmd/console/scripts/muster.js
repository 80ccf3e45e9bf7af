import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';

export const program = process.env.MUSTER_BIN ?? '../../muster';

/** Starts the program on a free port of loopback, and waits until it is ready. */
export async function startMuster(args) {
  const child = spawn(program, [...args, '--http', '127.0.0.1:0'], { stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = once(child, 'close');
  let output = '';
  const streams = [child.stdout, child.stderr];
  for (const stream of streams) stream.on('data', (chunk) => (output += chunk));
  const printed = (pattern) =>
    new Promise((resolve, reject) => {
      const look = () => {
        const found = pattern.exec(output);
        if (!found) return;
        for (const stream of streams) stream.off('data', look);
        resolve(found[1]);
      };
      for (const stream of streams) stream.on('data', look);
      look();
      ended.then(() => reject(new Error(`${program} ended:\n${output}`)), reject);
    });
  const url = await printed(/(http:\/\/127\.0\.0\.1:\d+)\D/);
  while (!(await fetch(`${url}/readyz`)).ok) await setTimeout(20);
  const stop = async () => {
    child.kill('SIGTERM');
    await ended;
  };
  return { url, stop, adminToken: () => printed(/(mst_\w+)\W/) };
}
