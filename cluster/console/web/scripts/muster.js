import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';

/** Starts the program in MUSTER_BIN, or else the one that `make build` wrote, on a free port of loopback, and waits until it is ready. */
export async function startMuster(args) {
  const program = process.env.MUSTER_BIN ?? '../../../muster';
  const child = spawn(program, [...args, '--http', '127.0.0.1:0'], { stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = once(child, 'close');
  let output = '';
  const url = await new Promise((resolve, reject) => {
    const read = (chunk) => {
      output += chunk;
      const found = /(http:\/\/127\.0\.0\.1:\d+)\D/.exec(output);
      if (found) resolve(found[1]);
    };
    child.stdout.on('data', read);
    child.stderr.on('data', read);
    ended.then(() => reject(new Error(`${program} ended:\n${output}`)), reject);
  });
  while (!(await fetch(`${url}/readyz`)).ok) await setTimeout(20);
  const stop = async () => {
    child.kill('SIGTERM');
    await ended;
  };
  return { url, stop };
}
