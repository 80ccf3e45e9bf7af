import { defineConfig, mergeConfig, type Plugin } from 'vite';
import site from './vite.config.ts';

/** The element has its styles in its script, for its shadow root. */
const onlyTheScript: Plugin = {
  name: 'only-the-script',
  enforce: 'post',
  generateBundle(_, bundle) {
    for (const name of Object.keys(bundle)) if (name.endsWith('.css')) delete bundle[name];
  },
};

// The custom element is one classic script beside the site, so that a page of any origin can load it, or keep a copy.
export default defineConfig(
  mergeConfig(site, {
    publicDir: false,
    plugins: [onlyTheScript],
    define: { 'process.env.NODE_ENV': '"production"' },
    build: {
      emptyOutDir: false,
      lib: { entry: 'src/element/index.tsx', formats: ['iife'], name: 'MusterBuilder', fileName: () => 'builder.js' },
    },
  }),
);
