package manual

// Examples are statements that run one after the other over the sample base, by the words that tell the form.
var Examples = map[string][]string{
	"COUNT":            {"COUNT country = 'PL' AND DID purchase WITHIN 90d AS OF '2026-04-01'"},
	"SELECT":           {"SELECT country, count(*), sum(ltv) FROM contacts WHERE age > 18 GROUP BY country ORDER BY 2 DESC LIMIT 10", "SELECT segment, count(*) FROM contacts GROUP BY WATERFALL ages", "SELECT contact, time, amount FROM purchase WHERE amount > 10"},
	"UPDATE":           {"UPDATE contacts SET tags = tags + 'winback' WHERE DID NOT visit WITHIN 90d"},
	"DELETE FROM":      {"DELETE FROM purchase WHERE amount < 0"},
	"CREATE SEGMENT":   {"CREATE SEGMENT poles AS country = 'PL'", "CREATE STATIC SEGMENT december AS IN SEGMENT poles", "CREATE STATIC SEGMENT friends ('anna', 'ben')", "CREATE OR REPLACE SEGMENT poles AS country = 'PL' AND vip"},
	"CREATE WATERFALL": {"CREATE WATERFALL rfm AS champion: IN TOP 10 PERCENT BY ltv, buyer: DID purchase, rest"},
	"OVERLAP":          {"OVERLAP poles, friends, rich"},
	"ALTER SEGMENT":    {"ALTER SEGMENT friends ADD 'cleo'"},
	"CREATE OBJECT":    {"CREATE OBJECT car (plate TEXT, built INT)"},
	"CREATE LOOKUP":    {"CREATE LOOKUP page_kind (kind TEXT) KEY page"},
	"CREATE LIST":      {"CREATE LIST nordic ('DK', 'FI', 'NO', 'SE')"},
	"ALTER LIST":       {"ALTER LIST nordic ADD 'IS'"},
	"ALTER OBJECT":     {"ALTER OBJECT car ADD (colour TEXT)"},
	"UPSERT OBJECT":    {"UPSERT OBJECT car 'k1' FOR 'anna' (plate = 'WA 1', built = 2020)"},
	"UPSERT LOOKUP":    {"UPSERT LOOKUP page_kind '/shoes' (kind = 'category')"},
	"DELETE OBJECT":    {"DELETE OBJECT car 'k1' FOR 'anna'"},
	"DELETE LOOKUP":    {"DELETE LOOKUP page_kind '/shoes'"},
	"EXPLAIN CONTACT":  {"EXPLAIN CONTACT 'anna' IN SEGMENT poles", "EXPLAIN CONTACT 'anna' WHERE DID visit WITHIN 30d AS OF '2026-04-01'"},
	"EXPLAIN":          {"EXPLAIN COUNT age > 30", "EXPLAIN ANALYZE COUNT age > 30", "EXPLAIN ENGLISH COUNT age > 30", "EXPLAIN FORMAT JSON COUNT age > 30"},
	"DESCRIBE":         {"DESCRIBE contacts", "DESCRIBE EVENT purchase"},
	"SHOW CONTACT":     {"SHOW CONTACT 'anna' LIMIT 5"},
	"SHOW HISTORY":     {"SHOW HISTORY OF SEGMENT buyers LIMIT 7"},
	"SHOW SEGMENTS":    {"SHOW SEGMENTS", "SHOW SEGMENTS OF CONTACT 'anna'", "SHOW SEGMENTS OF CONTACTS 'anna', 'ben' REFRESH EVERY 5m"},
	"SHOW":             {"SHOW EVENTS", "SHOW LISTS", "SHOW STORAGE"},
	"CREATE BASE":      {"CREATE BASE store WITH (timezone = 'Europe/Warsaw', spread = 4)"},
	"CREATE ATTRIBUTE": {"CREATE ATTRIBUTE phone TEXT PERSONAL", "CREATE ATTRIBUTE IF NOT EXISTS phone TEXT PERSONAL"},
	"CREATE EVENT":     {"CREATE EVENT click (campaign TEXT, click_id TEXT) ID click_id KEEP 400d"},
	"ALTER EVENT":      {"ALTER EVENT click ADD (url TEXT)", "ALTER EVENT purchase amount TYPE DECIMAL(4)"},
	"ALTER ATTRIBUTE":  {"ALTER ATTRIBUTE age TYPE DECIMAL(1)"},
	"DROP":             {"DROP OBJECT car", "DROP BASE store"},
	"RENAME":           {"RENAME ATTRIBUTE phone TO mobile"},
	"UPSERT CONTACT":   {"UPSERT CONTACT 'anna' SET age = age + 1, tags = tags - 'sale'"},
	"TRACK":            {"TRACK purchase FOR 'anna' AT '2026-03-31 10:00' (amount = 12.50, category = 'books')"},
	"DELETE CONTACT":   {"DELETE CONTACT 'cleo'"},
	"CREATE TOKEN":     {"CREATE TOKEN dashboard ROLES count ON * WITH (expires = 90d, minimum = 10)"},
	"CREATE USER":      {"CREATE USER maria PASSWORD 'correct horse battery' ROLES read, define ON *"},
	"ALTER TOKEN":      {"ALTER TOKEN dashboard WITH (rate = 100, memory = 256MB, time = 5s)"},
	"ALTER USER":       {"ALTER USER maria PASSWORD 'another long phrase'"},
	"GRANT":            {"GRANT export, personal ON * TO maria"},
	"REVOKE":           {"REVOKE personal ON * FROM maria"},
	"SHOW AUDIT":       {"SHOW AUDIT OF maria LIMIT 20"},
	"DROP TOKEN":       {"DROP TOKEN dashboard"},
	"DROP USER":        {"DROP USER maria"},
}

const needsReceiver = "needs a receiver: [triggers](triggers.md)"

// NotRun says of forms without an example here where they are shown.
var NotRun = map[string]string{
	"CREATE TRIGGER": needsReceiver, "PAUSE TRIGGER": needsReceiver, "RESUME TRIGGER": needsReceiver, "DROP TRIGGER": needsReceiver,
	"SHOW PARKED": needsReceiver, "RESEND PARKED": needsReceiver, "DROP PARKED": needsReceiver,
	"COPY": "the client runs it: [load files](../how-to/load-files.md)", "COPY (": "the client runs it: [export](../how-to/export-for-a-campaign.md)",
	"USE": "the client runs it", "KILL": "needs a running statement: [inspect](statements.md#inspect)", "WATCH SEGMENT": "runs until it is ended: [watch](watch.md)",
}
