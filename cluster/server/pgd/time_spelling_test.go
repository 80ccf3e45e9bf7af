package pgd

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

// withTexts returns the messages of a statement whose parameters are untyped texts, as node-postgres sends them.
func withTexts(statement string, params ...string) []pgproto3.FrontendMessage {
	bind := &pgproto3.Bind{}
	for _, p := range params {
		bind.Parameters = append(bind.Parameters, []byte(p))
	}
	return []pgproto3.FrontendMessage{&pgproto3.Parse{Query: statement}, bind, &pgproto3.Execute{}, &pgproto3.Sync{}}
}

func TestTimeMeansTheSameWhereverItIsWritten(t *testing.T) {
	s := newServer(t, Config{})
	s.local("UPSERT CONTACT 'a' SET seen = '2020-01-01 10:00'")
	c := s.connectInDialect()
	const seen, want = "SELECT seen FROM contacts WHERE id = 'a'", `… ["2025-12-01 11:00:00+01"] SELECT 1 Z:I`
	for _, text := range []string{
		"2025-12-01T10:00:00Z", "2025-12-01 11:00", "2025-12-01 10:00:00.000 +00:00", "2025-12-01 05:00:00 -0500", "2025-12-01 10:00 Z", "2025-12-01 10:00:00 UTC",
		"2025-12-01  9:00 -01", "20251201T100000Z", "2025-12-01T15:30:00,0+05:30", "2025-12-01 19:00 Asia/Tokyo", "2025-12-01T11:00+01:00[Europe/Paris]",
	} {
		with := strings.NewReplacer("?", "'"+text+"'").Replace
		for _, write := range [][]pgproto3.FrontendMessage{
			{query(with("UPSERT CONTACT 'a' SET seen = ?"))},
			{query(with("UPDATE contacts SET seen = ?::timestamptz WHERE TRUE"))},
			{query("UPDATE contacts SET seen = note::timestamptz WHERE TRUE")},
			withTexts("UPDATE contacts SET seen = $1 WHERE TRUE", text),
			{query("COPY contacts (id, seen) FROM STDIN"), &pgproto3.CopyData{Data: []byte("a\t" + text + "\n")}, &pgproto3.CopyDone{}},
		} {
			c.script(with("UPSERT CONTACT 'a' SET seen = NULL, note = ?"), "UPDATE 1 Z:I")
			heard := c.hear(write...)
			if !strings.HasSuffix(heard, "Z:I") {
				c.hear()
			}
			c.script(seen, want)
		}
		c.script(seen+with(" AND seen = ? AND seen SINCE ? AND ?::date = '2025-12-01'"), want)
	}
	c.script(
		"SELECT '2025-12-01 23:00 PST'::timestamp, '2025-10-26 02:30 CEST'::timestamptz, '2025-10-26 02:30 Europe/Paris'::timestamptz",
		`… ["2025-12-01 23:00:00" "2025-10-26 02:30:00+02" "2025-10-26 02:30:00+01"] SELECT 1 Z:I`,
		"UPSERT CONTACT 'a' SET code = '20251201', remark = '2025-12-01 10:00 UTC'", "UPDATE 1 Z:I",
		"SELECT code, remark FROM contacts", "<code:25,remark:25> …",
	)
}
