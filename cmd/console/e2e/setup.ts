import { startServer } from './server';

/** Starts the server that all tests share. Its base demo stands still; a test that writes makes a base of its own. */
export default async function setup() {
  const contacts = process.env.CONSOLE_CONTACTS ?? '3000';
  const server = await startServer(['demo', '--serve', '--contacts', contacts, '--rate', '0', '--trigger-hosts', '127.0.0.1']);
  process.env.CONSOLE_URL = server.url;
  return server.stop;
}
