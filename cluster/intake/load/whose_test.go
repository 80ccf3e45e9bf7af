package load

import "testing"

func TestAddressesThatNobodyHasBecomeContacts(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'ann' SET email = 'Ann@x.example', n = 1", "UPSERT CONTACT 'gone' SET email = 'gone@x.example'",
		"DELETE CONTACT 'gone' NOW SUPPRESS (email)")
	s.file("o.csv", "mail,n\nann@x.example,2\n new@x.example,3\nNEW@x.example,4\nn/a,5\ngone@x.example,6\n")
	const load = "COPY contacts FROM '@/o.csv' (*, id BY email = mail) WITH (create_missing"
	s.says(load+", dry_run) ON ERROR SKIP", "1 new")
	s.is("COUNT", "1")
	s.says(load+") ON ERROR SKIP", "3 rows in", "2 rejected", "it is no address")
	s.is("SELECT email, n FROM contacts ORDER BY n", "Ann@x.example,2\nnew@x.example,4")

	// Who has changed their address may or may not be the contact of the old one.
	s.ask("UPDATE contacts SET email = 'moved@x.example' WHERE n = 4")
	s.file("o.csv", "mail,n\nann@x.example,7\nnew@x.example,8\n")
	s.says(load+", only_new)", "error:", "has given up")
	s.says(load+", only_new, former_addresses = 'other')", "1 contact created")
	s.is("SELECT email, n FROM contacts ORDER BY n", "Ann@x.example,2\nmoved@x.example,4\nnew@x.example,8")

	s.says("COPY contacts FROM '@/o.csv' (id = mail) WITH (create_missing)", "error:", "BY an address")
	s.says("COPY contacts FROM '@/o.csv' (id BY n = n) WITH (create_missing)", "error:", "only of addresses")
}

func TestNewAddressInSeveralBlocksIsOneContact(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE ATTRIBUTE email TEXT")
	rows := numbered("u%d@x.example\n", 9000)
	s.file("o.csv", "email\n"+rows+rows)
	s.says("COPY contacts FROM '@/o.csv' (id BY email = email) WITH (create_missing)")
	s.is("SELECT count(*), count(DISTINCT email) FROM contacts", "9000,9000")
}

func TestRowsThatOverwriteLess(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]string{
		"skip_empty":              "a,Oslo,1,2,false\nb,Rome,5,1,true",
		"add_to_sets":             "a,,,3,true\nb,Rome,5,1,true",
		"only_empty, add_to_sets": "a,Oslo,1,3,true\nb,Bern,2,1,true",
	} {
		s := newShop(t, "UPSERT CONTACT 'a' SET city = 'Oslo', n = 1, tags = ('old', 'x')", "UPSERT CONTACT 'b' SET city = 'Bern', n = 2, tags = set('old')")
		s.file("o.csv", "id,city,n,tags\na,,,x;y\nb,Rome,5,\n")
		s.says("COPY contacts FROM '@/o.csv' WITH ("+options+")", "2 rows in")
		s.is("SELECT id, city, n, size(tags), tags HAS 'old' FROM contacts ORDER BY id", want)
	}
}
