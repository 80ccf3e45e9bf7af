import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { defineConfig } from '@playwright/test';

// The shell has no windows of its own to make for each test, and is much faster for that.
const programs = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];

// Chromium calls its maker's services by itself.
const onlyLoopback = ['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost', '--no-proxy-server'];

function findChromium(): string {
  const folders = (process.env.PATH ?? '').split(delimiter);
  const onPath = programs.flatMap((name) => folders.map((folder) => join(folder, name)));
  const found = process.env.CHROMIUM ?? onPath.find(existsSync);
  if (!found) throw new Error('there is no chromium on PATH; install it, or name its program in CHROMIUM');
  return found;
}

export default defineConfig({
  testDir: 'e2e',
  globalSetup: './e2e/setup.ts',
  workers: 1,
  // The second try only tells a flaky test from a broken one in the report. Both fail the run.
  retries: 1,
  failOnFlakyTests: true,
  reporter: 'list',
  // The limits are far, so that a busy machine fails no test.
  timeout: 300_000,
  expect: { timeout: 60_000 },
  use: {
    baseURL: process.env.CONSOLE_URL,
    viewport: { width: 1400, height: 900 },
    locale: 'en-US',
    timezoneId: 'UTC',
    actionTimeout: 60_000,
    launchOptions: { executablePath: findChromium(), args: ['--disable-gpu', '--disable-quic', ...onlyLoopback] },
  },
});
