package scenario_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

// reports compares some columns of a REPORT, by their places.
func (f campaigning) reports(statement string, columns []int, want ...string) {
	f.Helper()
	var got []string
	for line := range strings.Lines(strings.TrimRight(f.do(statement), "\n")) {
		cells := strings.Split(line, "|")
		var picked []string
		for _, i := range columns {
			picked = append(picked, strings.TrimSpace(cells[i]))
		}
		got = append(got, strings.Join(picked, " "))
	}
	if !slices.Equal(got, want) {
		f.Errorf("%s answers %q; want %q", statement, got, want)
	}
}

// The places of a report's columns.
const (
	reportKind, reportPart, reportMails, reportSent, reportOpened, reportBought, reportUnsubscribed = 1, 2, 4, 5, 6, 8, 9
	reportRevenue, reportPerMail, reportHeldOut, reportHeldOutBought, reportVerdict                 = 10, 11, 14, 15, 19
)

func TestReportEqualsACountOfTheMails(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("TRACK purchase FOR 'c0' AT now() - 90d (amount = 1); ALTER EVENT purchase ID event_id; ALTER EVENT open ID event_id")
	f.do("TRACK purchase FOR contacts WHERE n >= 100 ID 'before' (amount = 1000); CREATE WATERFALL stage AS buyer: DID purchase WITHIN 30d, dormant")
	f.pass(time.Hour)
	f.do("CREATE CAMPAIGN c FOR TRUE WITH (channel = mail, variant = stage, holdout = 20); SEND CAMPAIGN c")
	f.becomes("done")
	f.pass(time.Hour)
	f.do("TRACK purchase FOR contacts WHERE n % 10 = 0 OR (DID sent AND n % 3 > 0) ID 'after' (amount = n)")
	f.do("TRACK open FOR contacts WHERE TRUE ID 'o' (campaign = CASE WHEN n % 4 = 0 THEN 'c' ELSE 'another' END)")
	f.do("UNSUBSCRIBE CONTACTS WHERE (n % 7 = 0) FROM mail; UNSUBSCRIBE CONTACTS WHERE (n % 7 = 1) FROM mail REASON 'bounced'")
	f.reports("REPORT CAMPAIGN c", []int{reportVerdict}, "working")
	f.pass(8 * 24 * time.Hour)
	f.do("TRACK purchase FOR contacts WHERE TRUE ID 'too late' (amount = 5); UNSUBSCRIBE CONTACTS WHERE (n % 7 = 2) FROM mail")
	f.mu.Lock()
	mails := strings.Join(f.received, " ")
	f.mu.Unlock()
	one := map[bool]int{true: 1}
	count := func(part string, first int) string {
		var sent, opened, bought, unsubscribed, revenue, heldBought int
		for n := first; n < first+100; n++ {
			if !strings.Contains(mails, fmt.Sprintf(`c%d:event{"campaign":"c","variant":%q}`, n, part)) {
				heldBought += one[n%10 == 0]
				continue
			}
			sent++
			opened += one[n%4 == 0]
			unsubscribed += one[n%7 == 0]
			bought += one[n%10 == 0 || n%3 > 0]
			revenue += n * one[n%10 == 0 || n%3 > 0]
		}
		return fmt.Sprintf("%s %d %d %d %d %d %v %d %d", part, sent, opened, bought, unsubscribed, revenue, math.Round(1e4*float64(revenue)/float64(sent))/1e4, 100-sent, heldBought)
	}
	columns := []int{reportPart, reportSent, reportOpened, reportBought, reportUnsubscribed, reportRevenue, reportPerMail, reportHeldOut, reportHeldOutBought}
	// Today all are buyers.
	for _, statement := range []string{"REPORT CAMPAIGN c BY VARIANT", "REPORT CAMPAIGN c BY WATERFALL stage", "REPORT CAMPAIGNS BY WATERFALL stage"} {
		f.reports(statement, columns, count("buyer", 100), count("dormant", 0))
	}
	f.do("DROP CAMPAIGN c")
	f.reports("REPORT CAMPAIGN c", []int{reportVerdict}, "worked")
}

func TestReportOfAFlowAndAPeriod(t *testing.T) {
	f := newCampaigning(t)
	f.reports("REPORT CAMPAIGNS", []int{reportKind, reportMails}, "total 0")
	f.do("CREATE EVENT message (trigger TEXT, step INT) WITH (role = sent); CREATE EVENT spared (trigger TEXT) WITH (role = held_out)")
	mustDo(t, f.s, "CREATE EVENT mail (kind TEXT, no INT, robot BOOL) WITH (role_by = kind, role = 'sent: s, d; opened: o', campaign_by = no, ignore_if = robot)")
	f.do("CREATE SEGMENT buyers AS DID purchase; TRACK purchase FOR 'c2' AT now() - 4d (amount = 500); TRACK spared FOR 'c3' AT now() - 5d (trigger = 'cart')")
	f.do("TRACK message FOR 'c1' AT now() - 5d (trigger = 'cart'); TRACK message FOR 'c1' AT now() - 4d (trigger = 'cart', step = 2)")
	f.do("TRACK message FOR 'c2' AT now() - 3d (trigger = 'cart'); TRACK message FOR 'c2' AT now() - 2d (trigger = 'cart (step 2)')")
	f.do("TRACK mail FOR 'c1' AT now() - 1d (kind = 's', no = 7); TRACK mail FOR 'c1' AT now() - 1d (kind = 'd', no = 7); TRACK mail FOR 'c1' (kind = 'o', no = 7, robot = TRUE)")
	f.do("TRACK purchase FOR 'c1' (amount = 10); TRACK purchase FOR 'c2' AT now() - 60h (amount = 2); TRACK open FOR 'c2'")
	numbers := []int{reportMails, reportSent, reportOpened, reportBought, reportRevenue}
	f.reports("REPORT CAMPAIGNS", append(numbers, reportKind), "1 1 0 1 10 campaign", "4 2 1 2 12 flow", "5 2 1 2 12 total")
	f.reports("REPORT TRIGGER cart BY STEP", numbers, "2 2 0 1 2", "2 2 1 1 10")
	f.reports("REPORT TRIGGER cart BY SEGMENT buyers", numbers, "2 1 1 1 2")
	f.reports("REPORT TRIGGER cart WITH (since = now() - 3d, within = 1d)", numbers, "2 1 0 1 2")
	f.reports("REPORT TRIGGER cart WITH (goal = open, conditions)", []int{reportBought, reportHeldOut, reportVerdict}, "1 1 too_early")
	f.refuses("REPORT CAMPAIGN nothing", "there is no campaign")
	f.refuses("REPORT TRIGGER nothing", "there is no trigger")
	f.refuses("ALTER EVENT mail DROP robot", "the role of mail")
	f.refuses("ALTER EVENT mail WITH (role = sent)", "lists values")
	f.refuses("ALTER EVENT open WITH (role = read)", "no role")
	f.refuses("ALTER EVENT open WITH (amount_by = campaign)", "is TEXT")
}

func TestMailsAreNotTheContactsOwnDoing(t *testing.T) {
	f := newCampaigning(t)
	f.do("ALTER EVENT planned ADD (held BOOL); CREATE EVENT note; CREATE EVENT score WITH (passive = TRUE); CREATE TRIGGER t ON EVENT open WITH (channel = mail, record = note)")
	f.do("CREATE CAMPAIGN c FOR FALSE WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	f.reports("SHOW EVENT ROLES", []int{0, 2}, "planned true", "open false", "purchase false", "note true", "score true", "campaign_plan true", "sent true")
}

func TestReportCountsFromTheEndOfAPause(t *testing.T) {
	f := newCampaigning(t)
	f.do("ALTER EVENT purchase ID event_id; CREATE CAMPAIGN c FOR TRUE WITH (channel = mail, holdout = 20, at = now() + 1h); SEND CAMPAIGN c; PAUSE CAMPAIGN c")
	f.pass(10 * 24 * time.Hour)
	f.reports("REPORT CAMPAIGN c", []int{reportVerdict}, "too_early")
	f.do("RESUME CAMPAIGN c")
	f.becomes("done")
	f.pass(time.Hour)
	f.do("TRACK purchase FOR contacts WHERE DID sent ID 'p'")
	f.reports("REPORT CAMPAIGN c", []int{reportVerdict}, "working")
}

func TestRecordedMailSaysWhatItWas(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("CREATE CAMPAIGN c FOR n = 0 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	f.pass(time.Hour)
	f.do("CREATE EVENT signup (campaign TEXT, variant TEXT, channel TEXT, step INT); CREATE EVENT note (campaign TEXT)")
	f.do("CREATE TRIGGER hello ON EVENT signup WITH (channel = mail, record = sent) THEN AFTER 1h; CREATE TRIGGER once ON EVENT signup WITH (channel = sms, record = sent)")
	f.do("CREATE TRIGGER noted ON EVENT signup WITH (channel = sms, record = note); ALTER EVENT sent ADD (step INT)")
	f.do("TRACK signup FOR 'c1' (campaign = 'ads', variant = 'red', channel = 'web', step = 7)")
	for _, want := range []string{"4", "5"} {
		var got string
		isRecorded := func() bool {
			got = strings.TrimSpace(f.do("SELECT sum(count((sent, note))) FROM contacts"))
			return got == want
		}
		if !fixture.Eventually(isRecorded) {
			t.Fatalf("%s mails are recorded, not %s", got, want)
		}
		f.pass(2 * time.Hour)
	}
	f.answers("SELECT trigger, campaign, coalesce(variant, '-'), coalesce(step, 0), channel FROM sent ORDER BY 1, 4",
		"campaign c | c | - | 0 | mail", "hello | ads | red | 1 | mail", "hello | ads | red | 2 | mail", "once | ads | red | 7 | sms")
	f.reports("REPORT TRIGGER once BY STEP", []int{reportPart, reportMails}, "1 1")
	f.answers("SELECT trigger, campaign FROM note", "noted | ads")
	f.do("ALTER EVENT note WITH (role = sent); DROP TRIGGER noted; TRACK purchase FOR 'c1' (amount = 50)")
	f.reports("REPORT CAMPAIGNS WITH (attribution = last_mail)", []int{reportKind, reportMails, reportRevenue}, "flow 2 50", "flow 1 0", "flow 1 0", "campaign 1 0", "total 5 50")
	f.reports("REPORT TRIGGER hello BY STEP", []int{reportPart, reportRevenue}, "1 0", "2 50")
	f.reports("REPORT TRIGGER hello BY CHANNEL", []int{reportPart, reportRevenue}, "mail 50")
	f.do("TRACK open FOR 'c1' (campaign = 'ads')")
	f.reports("REPORT CAMPAIGN ads WITH (attribution = last_mail)", []int{reportSent, reportOpened, reportRevenue}, "1 1 50")
	f.reports("REPORT TRIGGER hello BY STEP", []int{reportOpened}, "0", "1")
	const byLastMail, openedIf = "REPORT CAMPAIGNS WITH (attribution = last_mail, conditions)", 21
	f.reports(byLastMail, []int{reportOpened}, "1", "0", "0", "0", "1")
	for row := range strings.Lines(strings.TrimSpace(f.do(byLastMail))) {
		cells := strings.Split(row, " | ")
		f.answers("COUNT "+cells[openedIf], cells[reportOpened])
	}
	f.refuses("REPORT CAMPAIGNS WITH (attribution = first)", "any_mail or last_mail")
}

func TestConditionOfARelayLeavesATieToItsCampaign(t *testing.T) {
	f := newCampaigning(t)
	f.do("CREATE EVENT sent (campaign TEXT, trigger TEXT) WITH (role = sent)")
	f.do("INSERT INTO sent (contact, trigger, campaign) VALUES ('a', 'relay', NULL), ('a', 'relay', 'sale')")
	f.pass(time.Hour)
	f.do("TRACK open FOR 'a'")
	const byLastMail, openedIf = "REPORT CAMPAIGNS WITH (attribution = last_mail, conditions)", 21
	f.reports(byLastMail, []int{reportKind, reportOpened}, "flow 0", "campaign 1", "total 1")
	for row := range strings.Lines(strings.TrimSpace(f.do(byLastMail))) {
		cells := strings.Split(row, " | ")
		f.answers("COUNT "+cells[openedIf], cells[reportOpened])
	}
}

func TestRefusalBelongsToOneMail(t *testing.T) {
	f := newCampaigning(t)
	f.do("CREATE EVENT bye (campaign TEXT) WITH (role = unsubscribed); CREATE EVENT sent (campaign TEXT) ID event_id WITH (role = sent)")
	for _, name := range []string{"x", "y"} {
		f.do(fmt.Sprintf("TRACK sent FOR contacts WHERE n < 5 ID '%s' (campaign = '%[1]s')", name))
		f.pass(time.Hour)
	}
	f.do("TRACK bye FOR 'c0' (campaign = 'x'); UNSUBSCRIBE CONTACTS WHERE (n < 3) FROM mail")
	f.reports("REPORT CAMPAIGNS", []int{reportUnsubscribed}, "2", "3", "3")
	f.reports("REPORT CAMPAIGNS WITH (attribution = last_mail)", []int{reportUnsubscribed}, "2", "1", "3")
}

func TestARepeatedRefusalCountsFromItsFirstTime(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("CREATE CAMPAIGN c FOR n < 5 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	for range 3 {
		f.pass(5 * 24 * time.Hour)
		f.do("UNSUBSCRIBE ADDRESS 'c0@example.com' FROM mail; UNSUBSCRIBE CONTACT 'c1' FROM mail")
		f.reports("REPORT CAMPAIGN c", []int{reportUnsubscribed}, "2")
	}
	f.do("SUBSCRIBE ADDRESS 'c0@example.com' TO mail AT now() - 1d")
	f.answers("COUNT n = 0 AND REACHABLE BY mail", "0")
}

func TestAnEmptyCampaignIsNoName(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("CREATE CAMPAIGN c FOR n < 5 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	f.pass(time.Hour)
	f.do("TRACK open FOR 'c0' (campaign = ''); TRACK open FOR 'c1' (campaign = 'other')")
	f.reports("REPORT CAMPAIGN c", []int{reportOpened}, "1")
}

func TestReportSaysWhyItHasNoTotal(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("TRACK open FOR 'c0' AT now() - 365d (campaign = 'c'); CREATE CAMPAIGN c FOR n = 0 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	f.pass(time.Hour)
	f.do("TRACK purchase FOR 'c0' (amount = 1, currency = 'eur'); TRACK purchase FOR 'c0' (amount = 2, currency = 'EUR'); TRACK purchase FOR 'c1' (amount = 4, currency = 'JPY')")
	f.reports("REPORT CAMPAIGN c", []int{reportOpened, reportRevenue}, "0 3")
	f.warns("REPORT CAMPAIGN c", "[]")
	f.warns("REPORT CAMPAIGNS", "several currencies")
	f.do("TRACK purchase FOR 'c0' (amount = 1600, currency = 'JPY')")
	f.warns("REPORT CAMPAIGN c", "several currencies")
}

func TestSharedAddressHasOneMailAndAllItsRevenue(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("UPSERT CONTACT 'c1' SET email = 'c0@example.com'; CREATE CAMPAIGN c FOR n < 2 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	f.pass(time.Hour)
	f.do("TRACK purchase FOR 'c0' (amount = 50); TRACK purchase FOR 'c1' (amount = 7); TRACK purchase FOR 'c2' (amount = 100)")
	for _, attribution := range []string{"any_mail", "last_mail"} {
		f.reports("REPORT CAMPAIGNS WITH (attribution = "+attribution+")", []int{reportMails, reportRevenue}, "1 57", "1 57")
	}
}

func TestHistoryUnderTheNameOfAFlowIsNoEcho(t *testing.T) {
	f := newCampaigning(t)
	f.do("CREATE EVENT sent (campaign TEXT, trigger TEXT) WITH (role = sent); TRACK sent FOR 'c0' AT now() - 2d (campaign = 't'); TRACK purchase FOR 'c0' (amount = 50)")
	f.do("TRACK sent FOR 'c1' AT now() - 1d (trigger = 't'); TRACK sent FOR 'c1' AT now() - 1d - 2s (campaign = 't'); TRACK sent FOR 'c2' (campaign = 't')")
	f.reports("REPORT CAMPAIGNS", []int{reportKind, reportMails, reportRevenue}, "flow 1 0", "campaign 1 50", "total 2 50")
	f.reports("REPORT CAMPAIGN t", []int{reportMails, reportRevenue}, "1 50")
}
