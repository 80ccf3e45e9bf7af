package pgd

import "testing"

func TestStatementsAreAskedInTheConnectionsZone(t *testing.T) {
	s := newServer(t, Config{})
	s.local("UPSERT CONTACT 'a' SET seen = '2025-04-01 00:30'")
	const days = "SELECT seen, seen::date, hour(seen) FROM contacts WHERE seen < '2025-04-01'"
	const general = "SELECT c.seen::date FROM contacts c JOIN contacts d ON d.age > c.age"
	s.connect().script(
		days, "… SELECT 0 Z:I", general, `… ["2025-04-01"] …`,
		"SET timezone = 'GMT'", "SET TimeZone=UTC Z:I",
		days, `… ["2025-03-31 22:30:00+00" "2025-03-31" "22"] SELECT 1 Z:I`, general, `… ["2025-03-31"] …`,
		"UPDATE contacts SET born = seen::date, seen = '2025-01-01 10:00' WHERE seen < '2025-04-01'", "NOTICE(…) UPDATE 1 Z:I",
		"UPSERT CONTACT 'b' SET seen = '2025-01-01 10:00'", "NOTICE(…) … Z:I",
		"RESET timezone", "RESET TimeZone=Europe/Warsaw Z:I",
		"SELECT seen, born FROM contacts ORDER BY id", `… ["2025-01-01 11:00:00+01" "2025-03-31"] ["2025-01-01 11:00:00+01" ""] …`,
	)
}

func TestSpellingsOfZones(t *testing.T) {
	for value, want := range map[string]string{
		"gmt": "UTC", "america/new_york": "America/New_York", "-7": "-07:00", "2": "+02:00", "GMT-05:30": "+05:30", "+02:00": "-02:00", "UTC+3": "-03:00",
		"Warsaw": "", "PST": "", "99": "", "": "",
	} {
		got := ""
		if zone := zoneNamed(value); zone != nil {
			got = zone.Name()
		}
		if got != want {
			t.Errorf("%q is the zone %q, want %q", value, got, want)
		}
	}
}

func TestTheZoneOfTheStartCountsInTheDialect(t *testing.T) {
	s := newServer(t, Config{})
	s.dial().expect("AuthenticationOk …TimeZone=Asia/Tokyo Z:I", startup("TimeZone", "Asia/Tokyo"))
	s.dial().expect("… WARNING(days and hours are those of the base's…) …TimeZone=Europe/Warsaw Z:I", startup("TimeZone", "Asia/Tokyo", "options", "-c muster.dialect=muster"))
}

func TestCopyReadsTimesAsInsertDoes(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE ATTRIBUTE seen TIMESTAMP")
	s.local("CREATE EVENT buy (no INT)")
	c := s.connect()
	c.script("SET TIME ZONE 'Asia/Tokyo'", "… Z:I", "INSERT INTO contacts (id, seen, born) VALUES ('i', '2025-07-01 01:00', '2025-07-01')", "… Z:I")
	c.copyIn("COPY contacts (id, seen, born) FROM STDIN CSV", "c,2025-07-01 01:00,2025-07-01\n", "COPY 1 Z:I")
	c.copyIn("COPY buy (contact, time, no) FROM STDIN CSV", "c,2025-07-01,1\nc,2025-07-02 00:00+02,2\n", "COPY 2 Z:I")
	c.script("RESET timezone", "… Z:I")
	c.copyIn("COPY contacts (id, seen, born) FROM STDIN CSV", "d,2025-06-30 18:00,2025-07-01\n", "COPY 1 Z:I")
	c.script("SELECT seen, born, count(*) FROM contacts WHERE seen IS NOT NULL GROUP BY 1, 2", `…> ["2025-06-30 18:00:00+02" "2025-07-01" "3"] SELECT 1 Z:I`,
		"SELECT time FROM buy ORDER BY no", `<…> ["2025-06-30 17:00:00+02"] ["2025-07-02 00:00:00+02"] SELECT 2 Z:I`)
}

func TestSegmentsKeepTheBasesZone(t *testing.T) {
	s := newServer(t, Config{Dialect: "muster"})
	s.local("UPSERT CONTACT 'a' SET seen = '2025-04-01 00:30'")
	s.local("UPSERT CONTACT 'b' SET seen = '2025-04-01 05:00'")
	s.local("CREATE SEGMENT april AS seen >= '2025-04-01'")
	s.local("CREATE SEGMENT night AS hour(seen) = 0")
	s.local("CREATE SEGMENT outer_night AS IN SEGMENT night")
	s.local("CREATE SEGMENT latest AS IN TOP 1 BY hour(seen)")
	const refused = "ERROR:22023…computes days or hours in the base's time zone Europe/Warsaw, and the statement is asked in UTC… Z:I"
	s.connect().script(
		"SET TIME ZONE 'UTC'", "… Z:I",
		"SELECT hour(seen) FROM segments.april ORDER BY id", `… ["22"] ["3"] SELECT 2 Z:I`,
		"SELECT id, seen FROM segments.outer_night WHERE seen < '2025-04-01'", `… ["a" "2025-03-31 22:30:00+00"] SELECT 1 Z:I`,
		"SELECT hour(seen) FROM segments.outer_night", refused,
		"COUNT IN SEGMENT night AND hour(seen) = 0", refused,
		"SELECT id FROM segments.latest", refused,
		"UPDATE contacts SET age = 1 WHERE IN SEGMENT night", refused,
		"CREATE SEGMENT early AS seen < '2025-04-01'", "ERROR:22023…this time has no offset… Z:I",
		"CREATE SEGMENT early AS seen < '2025-04-01 00:00+02'", "… CREATE Z:I",
		"COUNT IN SEGMENT early", `… ["0"] …`,
	)
}

func TestZoneAsAnIntervalCountsToTheEast(t *testing.T) {
	c := newServer(t, Config{}).connectInDialect()
	for zone, want := range map[string]string{
		"INTERVAL '+00:00' HOUR TO MINUTE": "12:00:00+00", "INTERVAL '+05:30' HOUR TO MINUTE": "17:30:00+05:30", "INTERVAL '-00:30'": "11:30:00-00:30",
		"INTERVAL '-8' HOUR": "04:00:00-08", "INTERVAL '02:30' HOUR": "14:00:00+02", "INTERVAL '3 hours'": "15:00:00+03", "+4": "16:00:00+04",
	} {
		c.script("SET TIME ZONE "+zone, "…SET… Z:I", "SELECT '2025-01-01 12:00Z'::timestamptz", `… ["2025-01-01 `+want+`"] …`)
	}
	for _, wrong := range []string{"soon", "1 month", "00:00:01", "99:00"} {
		c.script("SET TIME ZONE INTERVAL '"+wrong+"'", "ERROR:22023… Z:I")
	}
}
