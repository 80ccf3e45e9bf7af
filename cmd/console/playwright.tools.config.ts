import { defineConfig } from '@playwright/test';
import tests from './playwright.config';

// The programs of e2e/tools are no tests. Each starts the server that it needs, and has a target in the Makefile.
export default defineConfig({ ...tests, testDir: 'e2e/tools', testMatch: '*.ts', globalSetup: undefined, timeout: 1_800_000 });
