// The checks of postgres.py through node-postgres.
const { Client } = require('pg');

/** @type {Record<string, [string, unknown[]?]>} */
const checks = {
  rows: ['SELECT * FROM contacts ORDER BY id LIMIT 6'],
  constant: ['SELECT 1 AS one, $1::text AS text', ['a']],
  parameters: [
    `SELECT count(*) AS n FROM contacts WHERE country = $1 AND age > $2 AND ltv > $3 AND created_at > $4 AND born < $5 AND vip = $6
      AND age = ANY($7) AND id = ANY($8)`,
    ['PL', 20, 10.5, new Date('2025-06-01T00:00:00Z'), new Date('1990-01-01T12:00:00Z'), true, [24, 36, 48], ['c006', 'c018', 'c030', 'a "b"']],
  ],
  columns: [
    "SELECT column_name, data_type, numeric_scale FROM information_schema.columns WHERE table_name = $1 AND table_schema = 'public' ORDER BY ordinal_position",
    ['contacts'],
  ],
};

async function main() {
  const db = new Client();
  await db.connect();
  for (const [name, [text, values]] of Object.entries(checks)) {
    const seen = await db.query(text, values).then((answer) => JSON.stringify(answer.rows), (error) => `FAILED ${error}`);
    console.log(`${name}: ${seen}`);
  }
  await db.end();
}

main();
