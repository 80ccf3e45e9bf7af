package api

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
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
	f.reports("REPORT TRIGGER cart BY STEP", numbers, "2 2 1 2 12", "2 2 1 1 10")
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
