// Makes a data folder with the base of muster gen --wide: node scripts/wide-base.js CONTACTS FOLDER. What the folder has is replaced.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { program, startMuster } from './muster.js';

const [contacts, folder] = process.argv.slice(2);
const files = `${folder}-files`;

async function run(...args) {
  const [status] = await once(spawn(program, args, { stdio: 'inherit' }), 'close');
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} failed`);
}

await rm(folder, { recursive: true, force: true });
// The builder's windows end now. With the usual clock of muster gen they would hold ever fewer events.
const clock = new Date().toISOString().replace(/\.\d+/, '');
await run('gen', '--wide', '--contacts', contacts, '--clock', clock, '--out', files);
const server = await startMuster(['serve', '--data', folder]);
try {
  await run('query', '--url', server.url, '-c', 'CREATE BASE wide');
  await run('query', '--url', server.url, '--base', 'wide', '-f', `${files}/load.muster`);
} finally {
  await server.stop();
  await rm(files, { recursive: true });
}
