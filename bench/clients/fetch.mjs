// @ts-check

/**
 * Runs the checks of table.py with fetch, in Node or in a browser.
 * @param {Record<string, string>} settings
 * @returns {Promise<string>} a line for each check
 */
export async function check(settings) {
  const app = `Bearer ${settings.MUSTER_TOKEN}`;

  /** @type {(path: string, body: unknown, authorization?: string, signal?: AbortSignal) => Promise<Response>} */
  const post = async (path, body, authorization = app, signal) => {
    const headers = { authorization, "content-type": "application/json" };
    const answer = await fetch(settings.MUSTER_URL + path, { method: "POST", headers, body: JSON.stringify(body), signal });
    if (!answer.ok) throw new Error(await answer.text());
    return answer;
  };

  /** @type {(statement: string, authorization?: string, params?: unknown[]) => Promise<string>} */
  const cells = async (statement, authorization, params) => {
    const answer = await post("/v1/query?base=shop&format=json", { statement, params }, authorization);
    return (await answer.json()).rows.flat().join(" ");
  };

  const running = async () => Number((await cells("SHOW QUERIES")).includes("WATCH"));

  /** @type {Record<string, () => Promise<unknown>>} */
  const checks = {
    connect: () => cells("COUNT", `Basic ${btoa(`ann:${settings.PASSWORD}`)}`),
    list: () => cells("SHOW EVENTS"),
    query: () => cells("SELECT id, ltv FROM contacts WHERE country = 'PL'"),
    parameters: () => cells("SELECT id FROM contacts WHERE country IN $1 AND DID purchase WITHIN $2 ORDER BY id LIMIT $3", app, [["PL", "DE", "FR"], "30d", 1]),
    async cancel() {
      const watch = new AbortController();
      const answer = await post("/v1/query?base=shop", { statement: "WATCH SEGMENT poles" }, app, watch.signal);
      await answer.body?.getReader().read();
      const before = await running();
      watch.abort();
      for (let i = 0; i < 100 && (await running()); i++) await new Promise((wake) => setTimeout(wake, 50));
      return `${before} ${await running()}`;
    },
    async ingest() {
      const time = new Date();
      const answer = await post("/v1/bases/shop/events/visit", [{ contact: "anna", time, pages: 3 }, { contact: "ben", time, pages: 4 }]);
      return (await answer.json()).events;
    },
    "wrong password": () => cells("COUNT", `Basic ${btoa("ann:wrong")}`),
    "expired token": () => cells("COUNT", `Bearer ${settings.EXPIRED_TOKEN}`),
  };
  let lines = "";
  for (const [name, run] of Object.entries(checks)) lines += `${name}: ${await run().catch(String)}\n`;
  return lines;
}
