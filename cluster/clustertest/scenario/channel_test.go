package scenario_test

import (
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/query/diag"
)

// newChanneled has the channel mail. Of its contacts, a and twin share an address, and those two and b are reachable.
func newChanneled(t *testing.T) *mailing {
	f := newMailing(t)
	f.do("UPSERT CONTACT 'a' SET email = 'żaba@x.example', ok = TRUE; UPSERT CONTACT 'twin' SET email = ' ŻABA@X.example', ok = TRUE")
	f.do("UPSERT CONTACT 'b' SET email = 'b@x.example', ok = TRUE; UPSERT CONTACT 'no' SET email = 'no@x.example', ok = FALSE")
	f.do("UPSERT CONTACT 'unasked' SET email = 'u@x.example'; UPSERT CONTACT 'blank' SET email = ' ', ok = TRUE")
	f.do("CREATE CHANNEL mail ADDRESS email CONSENT (ok)" + f.to)
	return f
}

func (f *mailing) reaches(ids ...string) {
	f.Helper()
	f.answers("SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id", ids...)
}

func (f *mailing) says(statement string, parts ...string) {
	f.Helper()
	f.clocked.answers(statement, parts...)
}

func TestChannelRefusalBelongsToTheAddress(t *testing.T) {
	f := newChanneled(t)
	f.reaches("a", "b", "twin")
	f.answers("COUNT NOT REACHABLE BY Mail", "4")
	f.says("UNSUBSCRIBE CONTACT 'a' FROM mail REASON 'phoned'", "1 address unsubscribed from mail")
	f.reaches("b")
	f.says("SHOW CHANNELS OF CONTACT 'twin'", "false | true | true | phoned")
	f.says("SHOW REFUSALS OF CHANNEL mail", "a | żaba@x.example | phoned", "twin |")
	f.do("MERGE CONTACT 'a' INTO 'twin'; SUBSCRIBE CONTACT 'a' TO mail") // in the same millisecond, and by a former id
	f.reaches("b", "twin")
	f.says("UNSUBSCRIBE CONTACT 'twin' FROM mail AT now() - 1d", "0 addresses", "later word")
	f.reaches("b", "twin")
	f.do("UNSUBSCRIBE CONTACTS WHERE (id = 'twin') FROM mail; UNSUBSCRIBE ADDRESS 'Later@x.example' FROM mail; DELETE CONTACT 'twin' NOW")
	f.do("DROP CHANNEL mail; CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	restore := f.backUp()
	restore()
	f.do("UPSERT CONTACT 'back' SET email = 'żaba@x.example', ok = TRUE; UPSERT CONTACT 'later' SET email = 'later@x.example', ok = TRUE")
	f.reaches("b")
	f.answers("SHOW LOOKUPS", "")
	f.warns("SUBSCRIBE CONTACT 'no' TO mail", "still not reachable")
}

func TestChannelIsAConditionLikeAnyOther(t *testing.T) {
	f := newChanneled(t)
	f.do("CREATE LIVE SEGMENT reached AS REACHABLE BY mail; CREATE TRIGGER t ON SEGMENT reached" + f.to)
	f.do("UNSUBSCRIBE CONTACT 'b' FROM mail")
	f.gets(1, "b:left")
	f.restart()
	f.do("ALTER CHANNEL mail CONSENT (ok OR DID open WITHIN 1d); TRACK open FOR 'no'; TRACK open FOR 'b'")
	f.gets(2, "no:entered")
	f.answers("SELECT contact FROM open WHERE REACHABLE BY mail", "no")
	f.answers("SELECT REACHABLE BY mail AS r, count(*) FROM contacts GROUP BY 1 ORDER BY 1", "false | 4", "true | 3")
	f.says("EXPLAIN CONTACT 'b' WHERE REACHABLE BY mail", "REACHABLE BY mail")
	f.do("EXPLAIN ANALYZE COUNT REACHABLE BY mail; DESCRIBE SEGMENT reached; UPSERT CONTACT 'b' SET reachable = TRUE, phone = 48123")
	f.do("CREATE CHANNEL sms ADDRESS phone CONSENT (reachable)")
	f.answers("COUNT REACHABLE BY sms", "1")
	f.answers("UNSUBSCRIBE ADDRESS '48123' FROM sms; COUNT REACHABLE BY sms", "0")
	f.refuses("DROP CHANNEL mail", "used by the segment reached")
	f.refuses("ALTER CHANNEL mail CONSENT (IN SEGMENT reached)", "refer to itself")
}

func TestChannelGovernsTriggersThatWereThere(t *testing.T) {
	for _, on := range []string{"EVENT open", "SEGMENT opened ENTERED"} {
		t.Run(on, func(t *testing.T) {
			f := newChanneled(t)
			f.do("DROP CHANNEL mail; CREATE LIVE SEGMENT opened AS DID open")
			f.do("CREATE TRIGGER t ON " + on + f.to + " WITH (channel = mail, after = 1h, record = sent); TRACK open FOR 'old'")
			f.pass(time.Hour)
			f.shows("active | 1 |")
			for _, id := range []string{"a", "twin", "b", "no", "unasked", "blank"} {
				f.do("TRACK open FOR '" + id + "'")
			}
			f.says("CREATE CHANNEL mail ADDRESS email CONSENT (ok)", "governs 1 trigger: t")
			f.do("UNSUBSCRIBE CONTACT 'a' FROM mail")
			f.pass(time.Hour)
			f.shows("| 0 | null | 5 | address 1, consent 2, refusal 2")
			f.restart()
			f.shows("| 0 | null | 5 | address 1, consent 2, refusal 2")
			f.answers("SELECT contact FROM sent ORDER BY 1", "b", "old")
			f.refuses("TEST TRIGGER t FOR 'twin'", "refusal")
		})
	}
}

func TestChannelIsCheckedAgainForRetriesAndParkedMails(t *testing.T) {
	f := newChanneled(t)
	f.do("CREATE LIVE SEGMENT opened AS DID open; CREATE TRIGGER t ON SEGMENT opened ENTERED WITH (channel = mail, fields = (email))")
	f.busy.Store(new(func(string) bool { return true }))
	f.do("TRACK open FOR 'b'")
	f.shows("retrying")
	f.do("UNSUBSCRIBE CONTACT 'b' FROM mail")
	f.shows("refusal 1")
	f.do("ALTER TRIGGER t SET (retry = 0s); TRACK open FOR 'a'")
	f.shows("active | 0 | 1 |")
	f.do("UPSERT CONTACT 'a' SET ok = FALSE")
	f.busy.Store(nil)
	f.do("RESEND PARKED OF TRIGGER t")
	f.shows("consent 1, refusal 1")
	f.gets(0)
	f.do("UPSERT CONTACT 'a' SET ok = TRUE")
	f.says("TEST TRIGGER t FOR 'twin' WITH (dry_run)", `"channel":"mail"`, `"address":"ŻABA@X.example"`)
}

func TestChannelHoursAndCapApplyBesideATriggersOwn(t *testing.T) {
	for _, own := range []string{"", ", hours = '11:00-20:00', cap = 5 PER 1d"} {
		t.Run(own, func(t *testing.T) {
			f := newChanneled(t) // at noon
			f.do("CREATE TRIGGER t ON EVENT open WITH (channel = mail" + own + "); CREATE TRIGGER u ON EVENT planned WITH (channel = mail" + own + ")")
			f.do("ALTER CHANNEL mail SET (hours = '14:00-15:00', cap = 1 PER 7d); TRACK open FOR 'b'")
			f.shows("hours 1")
			f.pass(2 * time.Hour)
			f.gets(1, `b:event{"message":null}`)
			f.pass(48 * time.Hour)
			f.do("TRACK planned FOR 'b'")
			f.shows("cap 1")
			f.do("ALTER TRIGGER t SET (batch = 5); ALTER CHANNEL mail UNSET (cap); TRACK open FOR 'b'")
			f.gets(2, `b:event{"message":null}`)
		})
	}
}

func TestChannelMistakes(t *testing.T) {
	f := newChanneled(t)
	f.do("CREATE TRIGGER t ON EVENT open WITH (channel = mail); CREATE ATTRIBUTE tz TEXT")
	f.do("CREATE CHANNEL bare ADDRESS id CONSENT (TRUE) WITH (hours = '09:00-10:00', zone = tz)")
	for statement, why := range map[string]string{
		"CREATE CHANNEL Mail ADDRESS email CONSENT (ok)":            "already",
		"CREATE CHANNEL c ADDRESS ok CONSENT (ok)":                  "TEXT or an INT",
		"CREATE CHANNEL c ADDRESS email CONSENT (IN TOP 1 BY age)":  "other contacts",
		"CREATE OR REPLACE CHANNEL mail ADDRESS email CONSENT (ok)": "receiver",
		"ALTER CHANNEL mail SET (once = TRUE)":                      "no option once",
		"DROP CHANNEL mail":                                         "used by t",
		"DROP ATTRIBUTE ok":                                         "the channel mail",
		"DROP ATTRIBUTE tz":                                         "the channel bare",
		"DROP ATTRIBUTE email":                                      "the channel mail",
		"ALTER ATTRIBUTE email TYPE SET":                            "mail",
		"DROP LOOKUP mail":                                          "mail",
		"ALTER TRIGGER t UNSET (channel)":                           "no receiver",
		"ALTER TRIGGER t SET (channel = bare)":                      "no receiver",
		"ROTATE SECRET OF TRIGGER t":                                "its channel",
		"UNSUBSCRIBE CONTACT 'nobody' FROM mail":                    "no contact",
		"UNSUBSCRIBE CONTACT 'blank' FROM mail":                     "has no email",
		"COUNT REACHABLE BY mial":                                   "mial",
	} {
		f.refuses(statement, why)
	}
	f.refuses("CREATE TRIGGER u ON EVENT open"+f.to+" WITH (channel = mial, cap = 1 PER 1d)", "not declared")
	f.refuses("CREATE TRIGGER u ON EVENT open"+f.to+" WITH (channel = newsletter)", "not declared")
	f.warns("CREATE TRIGGER u ON EVENT open"+f.to+" WITH (channel = confirmations, cap = 1 PER 1d)", "not declared")
}

func TestChannelUnderMasks(t *testing.T) {
	f := newChanneled(t)
	f.do("CREATE TRIGGER hidden ON EVENT open WITH (channel = mail); CREATE SEGMENT reached AS REACHABLE BY mail")
	if got := mustDo(t, withToken(t, f.s, "counter ROLES count ON shop"), "COUNT REACHABLE BY mail"); strings.TrimSpace(got) != "3" {
		t.Errorf("the role count gets %s; want 3", got)
	}
	f.do("ALTER ATTRIBUTE email PERSONAL")
	marketer := withToken(t, f.s, "marketer ROLES define, export, ingest ON shop")
	for _, statement := range []string{
		"COUNT REACHABLE BY mail", "COUNT IN SEGMENT reached", "SHOW REFUSALS OF CHANNEL mail", "ALTER CHANNEL mail" + f.to, "DROP CHANNEL mail",
		"CREATE CHANNEL c ADDRESS email CONSENT (TRUE)", "CREATE TRIGGER t ON EVENT open WITH (channel = mail)", "TEST TRIGGER hidden FOR 'a'",
		"UNSUBSCRIBE CONTACTS WHERE (ok) FROM mail", "CREATE TRIGGER t ON EVENT open" + f.to + " THEN AFTER 1d WHERE (email = 'x')",
	} {
		_, err := do(marketer, statement)
		wantCode(t, err, diag.Forbidden)
	}
	for _, statement := range []string{"UNSUBSCRIBE CONTACT 'a' FROM mail", "SHOW CHANNELS", "SHOW CHANNELS OF CONTACT 'a'"} {
		if got := mustDo(t, marketer, statement); strings.Contains(got, "@") || strings.Contains(got, "hidden") || strings.Contains(got, "token") {
			t.Errorf("%s shows %s", statement, got)
		}
	}
	f.reaches("b")
}

func TestChannelThatACapImpliesOutlastsTheCap(t *testing.T) {
	f := newChanneled(t)
	f.do("CREATE TRIGGER t ON EVENT open" + f.to + " WITH (cap = 1 PER 1d); CREATE CHANNEL default ADDRESS email CONSENT (ok)")
	f.do("ALTER TRIGGER t UNSET (cap); TRACK open FOR 'no'")
	f.shows("consent 1")
}

func TestRefusalOfANumberIgnoresItsPlusAndZeros(t *testing.T) {
	f := newChanneled(t)
	f.do("UPSERT CONTACT 'a' SET phone = 48123; UPSERT CONTACT 'b' SET phone = 48124; CREATE CHANNEL sms ADDRESS phone CONSENT (TRUE)")
	f.warns("UNSUBSCRIBE ADDRESS '48-123' FROM sms", "1 text can match no contact")
	f.answers("UNSUBSCRIBE ADDRESS '+48123', ' 0048124' FROM sms; COUNT REACHABLE BY sms", "0")
	f.do("CREATE CHANNEL push ADDRESS id CONSENT (id = '07'); UPSERT CONTACT '07' SET ok = TRUE")
	f.answers("UNSUBSCRIBE ADDRESS '07' FROM push; COUNT REACHABLE BY push", "0")
}
