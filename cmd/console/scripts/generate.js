// Writes the types of the JSON tree and of the HTTP API into src/api/generated. They are not committed: every check makes them anew,
// from docs/reference/tree.schema.json and from the OpenAPI document of the program in MUSTER_BIN.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { compile } from 'json-schema-to-typescript';
import openapi, { astToString } from 'openapi-typescript';
import { startMuster } from './muster.js';

const folder = 'src/api/generated';
await mkdir(folder, { recursive: true });

// The schema tells kinds apart by if and then, which the compiler of types does not know. To it they are a union.
const asUnion = (_, node) => (node?.allOf?.[0]?.then ? { anyOf: node.allOf.map((kind) => kind.then) } : node);
const { $defs } = JSON.parse(await readFile('../../docs/reference/tree.schema.json', 'utf8'), asUnion);
const root = { anyOf: [{ $ref: '#/$defs/expression' }, { $ref: '#/$defs/statement' }], $defs };
await writeFile(`${folder}/tree.ts`, await compile(root, 'Tree', { format: false, ignoreMinAndMaxItems: true }));

const server = await startMuster(['serve', '--ephemeral']);
try {
  const document = await (await fetch(`${server.url}/v1/openapi.json`)).json();
  await writeFile(`${folder}/openapi.ts`, astToString(await openapi(document, { silent: true })));
} finally {
  await server.stop();
}
