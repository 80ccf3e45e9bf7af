package pgd

import "testing"

func TestInsertOfContacts(t *testing.T) {
	s := newServer(t, Config{})
	s.local("DELETE CONTACT 'gone' NOW SUPPRESS (id)")
	const insert = "INSERT INTO public.contacts (id, age, tags) VALUES "
	s.connectInDialect().script(
		insert+"('c'::varchar, 7 / 2, '{p,q}'), ('d', NULL, NULL)", "INSERT 0 2 Z:I",
		insert+"('x', 1, NULL), ('a', 1, NULL)", "ERROR:23505…nothing was stored… Z:I",
		insert+"('x', 1, NULL), ('x', 2, NULL)", "ERROR:23505…nothing was stored… Z:I",
		insert+"('x', 1, NULL), ('y', 'old', NULL)", "ERROR:22P02…age is INT… Z:I",
		insert+"('x', 1, NULL), (NULL, 1, NULL)", "ERROR:…must not be empty… Z:I",
		insert+"('x', 1)", "ERROR:…2 values for 3 columns… Z:I",
		"INSERT INTO contacts (id, agee) VALUES ('x', 1)", "ERROR:42703… Z:I",
		insert+"('x', 1, NULL) ON CONFLICT (age) DO NOTHING", "ERROR:…no unique key… Z:I",
		insert+"('b', 1, NULL), ('e', 5, NULL), ('e', 6, NULL) ON CONFLICT DO NOTHING", "INSERT 0 1 Z:I",
		insert+"('a', 1, NULL), ('f', 6, ARRAY['r']) ON CONFLICT (id) DO UPDATE SET id = excluded.id, tags = EXCLUDED.tags, age = 99", "INSERT 0 2 Z:I",
		insert+"('gone', 1, NULL), ('g', 7, NULL)", "ERROR:…suppressed…1 row is stored… Z:I",
		"SELECT age, tags FROM contacts ORDER BY id", `… ["99" ""] ["40" ""] ["3" "{p,q}"] ["" ""] ["5" ""] ["6" "{r}"] ["7" ""] SELECT 7 Z:I`,
	)
}

func TestInsertOfEvents(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE EVENT buy (no INT) ID no")
	s.local("CREATE EVENT visit (n INT) ID event_id")
	s.local("TRACK buy FOR 'a' AT '2025-01-01' (no = 1)")
	s.local("TRACK visit FOR 'a' ID 'v'")
	const insert = "INSERT INTO buy (contact, time, no) VALUES "
	s.connectInDialect().script(
		"SET TIME ZONE 'UTC'", "… Z:I",
		insert+"('a', now(), '1'::bigint), ('new', '2025-01-02 10:00'::timestamp, 1)", "ERROR:23505…nothing was stored… Z:I",
		insert+"('new', '2025-01-02 10:00'::timestamp, 1)", "INSERT 0 1 Z:I",
		insert+"('a', now(), 1), ('a', '2025-01-03', NULL), ('a', '2025-01-03', NULL) ON CONFLICT (no, contact) DO NOTHING", "INSERT 0 2 Z:I",
		insert+"('a', NULL, 5)", "ERROR:…never null… Z:I",
		insert+"('a', '2999-01-01', 5)", "ERROR:…ahead of the clock… Z:I",
		insert+"('a', now(), 1) ON CONFLICT DO UPDATE SET no = 2", "ERROR:…not updated… Z:I",
		"SELECT time, count(*) FROM buy GROUP BY 1 ORDER BY 1", `… ["2024-12-31 23:00:00+00" "1"] ["2025-01-02 10:00:00+00" "1"] ["2025-01-03 00:00:00+00" "2"] SELECT 3 Z:I`,
		"INSERT INTO visit (contact, event_id) VALUES ('a', 'v'::text), ('a', 'w') ON CONFLICT DO NOTHING", "INSERT 0 1 Z:I",
	)
}
