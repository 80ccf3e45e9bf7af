package scenario_test

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

// newSharing has the contacts 2k and 2k + 1 share an address.
func newSharing(t *testing.T) campaigning {
	f := newCampaigning(t)
	f.do("UPDATE contacts SET email = concat('c', n - 1, '@example.com') WHERE n % 2 = 1")
	return f
}

const restOfTest = "CREATE CAMPAIGN c FOR n >= 0 AND DID NOT campaign_plan[campaign = 'test'] WITH (channel = mail); SEND CAMPAIGN c"

func TestAnAddressIsInTheTestOrInTheRest(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CAMPAIGN test FOR n < 100 OR n % 2 = 0 WITH (channel = mail, split = (a = 20, b = 20)); SEND CAMPAIGN test")
	f.answers("SELECT contact.email FROM campaign_plan WHERE contact.n < 100 GROUP BY 1 HAVING count(*) <> 2 OR min(variant) <> max(variant)", "")
	f.awaitNoTriggers()
	f.backUp()()
	f.do(restOfTest)
	f.becomes("done")
	f.arrived(100)
	f.answers("SELECT count(DISTINCT contact.email) FROM sent", "100")
}

func TestWhoWasNotSentACampaignHasAnotherAddress(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CAMPAIGN early FOR n < 60 WITH (channel = mail); SEND CAMPAIGN early")
	f.awaitNoTriggers()
	f.pass(time.Minute)
	f.do("CREATE CAMPAIGN c FOR n >= 0 AND DID NOT sent[campaign = 'early'] WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	f.answers("SELECT count(*), count(DISTINCT contact.email) FROM sent", "100 | 100")
}

func TestNoMergeGivesTheRestToSomebodyInTheTest(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CAMPAIGN test FOR n < 40 AND n % 2 = 0 WITH (channel = mail, split = (a = 49, b = 50)); SEND CAMPAIGN test")
	f.awaitNoTriggers()
	f.do("UPDATE contacts SET email = concat(id, '@new.example') WHERE n < 40")
	f.do("CREATE CAMPAIGN c FOR n IN (50, 52) AND DID NOT campaign_plan[campaign = 'test'] WITH (channel = mail, at = now() + 1h); SEND CAMPAIGN c")
	f.do("MERGE CONTACT 'c50' INTO 'c0'")
	f.pass(2 * time.Hour)
	f.becomes("done")
	f.answers("COUNT DID sent AT LEAST 2 TIMES", "0")
	f.answers("COUNT n = 52 AND DID sent", "1")
}

func TestAPlanWithoutAReceiverHasEachAddressOnce(t *testing.T) {
	f := newSharing(t)
	f.do("DROP CHANNEL mail; CREATE CHANNEL mail ADDRESS email CONSENT (opt_in)")
	f.do("CREATE CAMPAIGN test FOR TRUE WITH (channel = mail, split = (a = 20, b = 20)); SEND CAMPAIGN test")
	f.pass(time.Minute)
	f.do(restOfTest)
	f.answers("SELECT count(*), count(DISTINCT contact.email) FROM campaign_plan", "100 | 100")
}

func TestAnAddressGetsItsMailWithoutItsPlannedContact(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CAMPAIGN c FOR n < 10 WITH (channel = mail, expires = 1d, at = now() + CASE WHEN n < 4 THEN 0h ELSE 1h END); SEND CAMPAIGN c")
	f.becomes("sending | 1 | 5 | 0 | 3 | 2 |")
	const planned = "DID campaign_plan[duplicate IS NULL] AND "
	f.do("UPDATE contacts SET email = concat(id, '@new.example') WHERE " + planned + "n IN (0, 1, 4, 5)")
	f.do("UPDATE contacts SET email = NULL WHERE " + planned + "n IN (8, 9)")
	f.do("DELETE FROM contacts WHERE " + planned + "n IN (2, 3, 6, 7); ALTER CAMPAIGN c SET (at = now() + 2h)")
	f.backUp()()
	f.do("RESUME CAMPAIGN c")
	f.pass(3 * time.Hour)
	f.becomes("done")
	f.arrived(6)
	f.answers("SELECT contact.email FROM sent WHERE contact.email LIKE '%.com' ORDER BY 1", "c4@example.com", "c6@example.com", "c8@example.com")
}

func TestTheCapOfACampaignCountsTheAddress(t *testing.T) {
	f := newSharing(t)
	f.do("ALTER CHANNEL mail SET (cap = 1 PER 7d)")
	f.do("CREATE CAMPAIGN even FOR n % 2 = 0 WITH (channel = mail, at = now() + 1h); SEND CAMPAIGN even")
	f.do("CREATE CAMPAIGN odd FOR n % 2 = 1 WITH (channel = mail, at = now() + 1h); SEND CAMPAIGN odd")
	f.pass(2 * time.Hour)
	f.awaitNoTriggers()
	f.arrived(100)
	f.do("CREATE CAMPAIGN c FOR n < 10 WITH (channel = mail)")
	f.warns("SEND CAMPAIGN c WITH (dry_run)", "the cap of the channel")
	f.do("SEND CAMPAIGN c")
	f.awaitNoTriggers()
	f.restart()
	f.says("SHOW CAMPAIGN c", "| cap 5")
	f.says(`SHOW HELD OF TRIGGER "campaign c"`, "held back | cap")
}

func TestAMergedRecipientKeepsItsKeyInTheNextPlan(t *testing.T) {
	f := newCampaigning(t)
	f.do("CREATE CAMPAIGN c FOR n < 3 WITH (channel = mail, at = now() + 1d); SEND CAMPAIGN c")
	restore := f.backUp()
	f.do("MERGE CONTACT 'c1' INTO 'u'; ALTER CAMPAIGN c SET (at = now() + 2d); MERGE CONTACT 'u' INTO 'v'; ALTER CAMPAIGN c UNSET (at)")
	f.pass(time.Hour)
	f.becomes("done")
	_, keys := f.arrived(3)
	restore()
	f.do("ALTER CAMPAIGN c UNSET (at); RESUME CAMPAIGN c")
	f.becomes("done")
	if _, again := f.arrived(3); !slices.Equal(keys, again) {
		t.Errorf("the keys are %q, and after the restore %q", keys, again)
	}
}

func TestOnlyTheDuplicatesOfMailedAddressesAreCredited(t *testing.T) {
	f := newSharing(t)
	f.do("ALTER EVENT purchase ID event_id; ALTER CHANNEL mail SET (cap = 1 PER 7d); CREATE CAMPAIGN other FOR n < 2 WITH (channel = mail); SEND CAMPAIGN other")
	f.awaitNoTriggers()
	f.do("CREATE CAMPAIGN c FOR n < 6 WITH (channel = mail, at = now() + CASE WHEN n < 4 THEN 0h ELSE 1h END); SEND CAMPAIGN c")
	f.becomes("sending | 1 | 3 | 0 | 1 | 1 | 1 |")
	f.do("PAUSE CAMPAIGN c")
	f.pass(2 * time.Hour)
	f.do("TRACK purchase FOR contacts WHERE n < 6 ID 'p' (amount = CASE WHEN n IN (2, 3) THEN 1 ELSE 50 END)")
	f.reports("REPORT CAMPAIGN c", []int{reportRevenue}, "1")
	f.do("CANCEL CAMPAIGN c")
	f.awaitNoTriggers()
	f.reports("REPORT CAMPAIGN c", []int{reportRevenue}, "2")
	f.reports("REPORT CAMPAIGN other WITH (attribution = last_mail)", []int{reportRevenue}, "100")
	f.answers("SELECT count(*), count(due) FROM campaign_plan WHERE campaign = 'c' AND duplicate", "3 | 1")
}

func TestAMailStaysSentAfterAMergeOrADeletion(t *testing.T) {
	f := newCampaigning(t)
	f.do("CREATE CAMPAIGN c FOR n < 4 WITH (channel = mail, at = now() + CASE WHEN n < 3 THEN 0h ELSE 1h END); SEND CAMPAIGN c")
	f.becomes("sending | 1 | 4 | 0 | 1 | 3 |")
	f.do("MERGE CONTACT 'c0' INTO 'c1'; DELETE CONTACT 'c2'")
	f.pass(2 * time.Hour)
	f.awaitNoTriggers()
	f.becomes("done | 1 | 4 | 0 | 0 | 4 | 0 |")
}

func TestDuplicatesFireNoTrigger(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CAMPAIGN other FOR FALSE WITH (channel = mail, at = now() + 1d); SEND CAMPAIGN other")
	f.awaitNoTriggers()
	f.do("CREATE EVENT note; CREATE TRIGGER t ON EVENT campaign_plan WITH (channel = sms, record = note)")
	f.do("CREATE CAMPAIGN c FOR n < 20 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	if !fixture.Eventually(func() bool {
		return strings.TrimSpace(f.do("COUNT DID note AND DID sent")) == "10"
	}) {
		t.Fatal("the recipients have not fired the trigger")
	}
	f.answers("COUNT DID note", "10")
}

func TestTheHoldOutOfATestIsNotInTheRest(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CAMPAIGN test FOR n % 2 = 0 WITH (channel = mail, split = (a = 40, b = 40), holdout = 50); SEND CAMPAIGN test")
	f.awaitNoTriggers()
	f.pass(time.Minute)
	f.do(restOfTest)
	f.becomes("done")
	f.answers("SELECT count(*), count(DISTINCT email) FROM contacts WHERE DID sent OR DID campaign_plan[held]", "100 | 100")
}

func TestAnUnansweredMailIsRetriedAfterAMerge(t *testing.T) {
	f := newCampaigning(t)
	var attempted atomic.Bool
	f.busy.Store(new(func(contact string) bool {
		if contact == "c0" {
			attempted.Store(true)
			panic(http.ErrAbortHandler)
		}
		return false
	}))
	f.do("CREATE CAMPAIGN c FOR n = 0 WITH (channel = mail); SEND CAMPAIGN c")
	if !fixture.Eventually(attempted.Load) {
		t.Fatal("no request was made")
	}
	f.do("PAUSE CAMPAIGN c; MERGE CONTACT 'c0' INTO 'u'")
	f.restart()
	f.do("RESUME CAMPAIGN c")
	f.pass(time.Minute)
	f.becomes("done")
	f.arrived(1)
	f.answers("SELECT contact FROM sent", "u")
}

func TestTwoSpellingsOfAPhoneNumberAreOneRecipient(t *testing.T) {
	f := newCampaigning(t)
	f.do("ALTER CHANNEL sms SET (cap = 1 PER 7d); UPSERT CONTACT 'c0' SET phone = '+48 600 100 200'; UPSERT CONTACT 'c1' SET phone = '+48600100200'")
	f.do("CREATE CAMPAIGN c FOR n < 3 WITH (channel = sms, at = now() + 1h); SEND CAMPAIGN c WITH (if_recipients = 2)")
	f.do("UPSERT CONTACT 'c2' SET phone = '+48-600-100-200'; UPSERT CONTACT 'c3' SET phone = '+48 (600) 100200'")
	f.pass(2 * time.Hour)
	f.awaitNoTriggers()
	f.says("SHOW CAMPAIGN c", "| once 1")
	f.do("CREATE CAMPAIGN d FOR n = 3 WITH (channel = sms); SEND CAMPAIGN d")
	f.awaitNoTriggers()
	f.arrived(1)
}

func TestTheOpenOfADuplicateSparesTheFollowUp(t *testing.T) {
	f := newSharing(t)
	f.do("ALTER EVENT open ID event_id; TRACK open FOR 'c6' AT now() - 1h; TRACK open FOR 'c7' AT now() - 1h")
	f.do("CREATE CAMPAIGN c FOR n < 8 WITH (channel = mail, fallback = sms, fallback_after = 2d); SEND CAMPAIGN c")
	f.becomes("sending | 1 | 4 | 0 | 4 | 4 |")
	f.pass(time.Hour)
	f.do("TRACK open FOR contacts WHERE (n < 6 AND NOT DID sent) ID 'o' (campaign = CASE WHEN n < 2 THEN 'c' WHEN n > 3 THEN 'another' END)")
	f.pass(48 * time.Hour)
	f.becomes("done")
	f.answers("SELECT contact.email FROM sent WHERE channel = 'sms' ORDER BY 1", "c4@example.com", "c6@example.com")
}

func TestAStandInTakesThePlaceOfItsRecipientInTheCounts(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CAMPAIGN c FOR n < 8 WITH (channel = mail, at = now() + 1h); SEND CAMPAIGN c")
	const planned = "DID campaign_plan[duplicate IS NULL] AND "
	f.do("UPDATE contacts SET opt_in = NULL WHERE (" + planned + "n < 2) OR n IN (2, 3); DELETE FROM contacts WHERE " + planned + "n IN (4, 5)")
	f.do("UPDATE contacts SET email = 'new@example.com' WHERE " + planned + "n IN (6, 7)")
	f.pass(2 * time.Hour)
	f.becomes("done | 1 | 5 | 0 | 0 | 3 | 2 |")
	f.says("SHOW CAMPAIGN c", "| consent 2")
}

func TestNobodyStandsInAfterAWithdrawalOrASuppression(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE EVENT no; ALTER EVENT no ID event_id; CREATE ATTRIBUTE lowered AS lower(email); ALTER CHANNEL mail ADDRESS lowered CONSENT (NEVER DID no)")
	f.do("CREATE CAMPAIGN c FOR n < 6 WITH (channel = mail, at = now() + 1h); SEND CAMPAIGN c")
	f.pass(time.Minute)
	const planned = "DID campaign_plan[duplicate IS NULL] AND "
	f.do("TRACK no FOR contacts WHERE (" + planned + "n < 2) ID 'no'")
	f.do("DELETE FROM contacts WHERE " + planned + "n IN (2, 3) NOW SUPPRESS (email); DELETE FROM contacts WHERE " + planned + "n IN (4, 5)")
	f.pass(2 * time.Hour)
	f.becomes("done | 1 | 3 | 0 | 0 | 1 | 2 |")
	f.answers("SELECT contact.email FROM sent", "c4@example.com")
}

// The report of shared addresses must equal a count by address, whichever of their contacts react.
func TestAReportCountsEachAddressOnce(t *testing.T) {
	testseed.SkipIfQuick(t)
	const targeted, targetedBought, heldOut, heldOutBought = 12, 13, 14, 15
	f := newSharing(t)
	f.do("ALTER EVENT open ID event_id; ALTER EVENT purchase ID event_id")
	for _, statement := range []string{
		"CREATE CAMPAIGN c FOR n < 61 WITH (channel = mail, variant = concat('v', n % 2), holdout = 30, at = now() + (n + 1) * 1h); SEND CAMPAIGN c",
		"ALTER CAMPAIGN c SET (at = now() + 1h, batches = 4, batch_gap = 1h)",
	} {
		f.do(statement)
		f.answers("SELECT contact.email FROM campaign_plan GROUP BY 1 HAVING min(variant) <> max(variant) OR min(due) <> max(due)", "")
	}
	f.pass(5 * time.Hour)
	f.becomes("done")
	f.pass(time.Minute)
	f.do("TRACK open FOR contacts WHERE (n % 3 > 0) ID 'o' (campaign = 'c'); TRACK purchase FOR contacts WHERE (n % 5 < 2) ID 'p' (amount = 1)")
	var want []string
	for _, variant := range []string{"v0", "v1"} {
		var counts []string
		for _, test := range []string{"NOT held] AND DID open", "NOT held] AND DID purchase", "NOT held]", "NOT held] AND DID purchase", "held]", "held] AND DID purchase"} {
			counts = append(counts, strings.TrimSpace(f.do("SELECT count(DISTINCT email) FROM contacts WHERE DID campaign_plan[variant = '"+variant+"' AND "+test)))
		}
		want = append(want, strings.Join(counts, " "))
	}
	columns := []int{reportOpened, reportBought, targeted, targetedBought, heldOut, heldOutBought}
	f.reports("REPORT CAMPAIGN c BY VARIANT", columns, want...)
	f.do("MERGE CONTACT 'c0' INTO 'c1'; MERGE CONTACT 'c10' INTO 'u'; MERGE CONTACT 'c11' INTO 'v'; UPDATE contacts SET email = NULL WHERE TRUE")
	idle := f.do("SELECT min(id) FROM contacts WHERE DID campaign_plan[duplicate AND variant = 'v0'] AND NOT DID open AND NOT DID purchase")
	buyer := f.do("SELECT min(id) FROM contacts WHERE DID sent[variant = 'v1'] AND DID purchase")
	f.do("MERGE CONTACT '" + strings.TrimSpace(idle) + "' INTO '" + strings.TrimSpace(buyer) + "'")
	f.reports("REPORT CAMPAIGN c BY VARIANT", columns, want...)
}

func TestADuplicateCountsFromTheMailOfItsAddress(t *testing.T) {
	f := newSharing(t)
	f.do("ALTER EVENT purchase ID event_id")
	f.do("CREATE CAMPAIGN c FOR n < 4 WITH (channel = mail, at = now() + CASE WHEN n < 2 THEN 1h ELSE 5h END); SEND CAMPAIGN c; PAUSE CAMPAIGN c")
	f.pass(2 * time.Hour)
	f.do("TRACK purchase FOR contacts WHERE n < 4 ID 'early' (amount = 50)")
	f.pass(time.Hour)
	f.do("RESUME CAMPAIGN c")
	f.awaitCount("DID sent", "1")
	f.reports("REPORT CAMPAIGN c", []int{reportRevenue}, "0")
	f.do("UPDATE contacts SET email = 'new@example.com' WHERE DID sent")
	f.pass(3 * time.Hour)
	f.becomes("done")
	f.pass(time.Minute)
	f.do("TRACK purchase FOR contacts WHERE n < 4 ID 'late' (amount = 1)")
	f.reports("REPORT CAMPAIGN c", []int{reportBought, reportRevenue}, "2 4")
	f.reports("REPORT CAMPAIGNS WITH (attribution = last_mail)", []int{reportRevenue}, "4", "4")
	f.answers("SELECT count(*) FROM campaign_plan", "4")
}

func (f campaigning) awaitCount(condition, want string) {
	f.Helper()
	if !fixture.Eventually(func() bool { return strings.TrimSpace(f.do("COUNT "+condition)) == want }) {
		f.Fatalf("COUNT %s does not become %s", condition, want)
	}
}

func TestADuplicateCountsWhileFollowUpsWait(t *testing.T) {
	f := newSharing(t)
	f.do("ALTER EVENT purchase ID event_id")
	f.do("CREATE CAMPAIGN c FOR n < 4 WITH (channel = mail, fallback = sms, fallback_after = 2d, at = now() + 1h); SEND CAMPAIGN c")
	f.do("UNSUBSCRIBE CONTACT 'c0' FROM mail")
	f.pass(2 * time.Hour)
	f.awaitCount("DID campaign_plan[mailed_at IS NOT NULL]", "1")
	f.pass(time.Minute)
	f.do("TRACK purchase FOR contacts WHERE n < 4 ID 'p' (amount = 1)")
	f.reports("REPORT CAMPAIGN c", []int{reportRevenue}, "2")
}

func TestAnAddressIsInThePartOfItsRecipient(t *testing.T) {
	testseed.SkipIfQuick(t)
	const targeted, targetedBought, heldOut, heldOutBought = 12, 13, 14, 15
	f := newSharing(t)
	f.do("ALTER EVENT purchase ID event_id; CREATE WATERFALL w AS a: n % 3 = 0, b")
	f.pass(time.Minute)
	f.do("CREATE CAMPAIGN c FOR n < 61 WITH (channel = mail, variant = w, holdout = 40); SEND CAMPAIGN c")
	f.pass(time.Minute)
	f.becomes("done")
	f.pass(time.Minute)
	f.do("TRACK purchase FOR contacts WHERE (n % 5 < 2) ID 'p' (amount = 1)")
	var want []string
	for _, part := range []string{"a", "b"} {
		var counts []string
		inPart := "DID campaign_plan[variant = '" + part + "' AND "
		for _, test := range []string{"NOT held] AND DID purchase", "NOT held]", "NOT held] AND DID purchase", "held]", "held] AND DID purchase"} {
			counts = append(counts, strings.TrimSpace(f.do("SELECT count(DISTINCT email) FROM contacts WHERE "+inPart+test)))
		}
		counts = append(counts, strings.TrimSpace(f.do("COUNT "+inPart+"NOT held] AND DID purchase")))
		want = append(want, strings.Join(counts, " "))
	}
	f.reports("REPORT CAMPAIGN c BY WATERFALL w", []int{reportBought, targeted, targetedBought, heldOut, heldOutBought, reportRevenue}, want...)
}

func TestADuplicateReactsForItsRecipientInTheConditions(t *testing.T) {
	testseed.SkipIfQuick(t)
	const openedIf, boughtIf = 21, 23
	f := newSharing(t)
	f.do("ALTER EVENT open ID event_id; ALTER EVENT purchase ID event_id; CREATE SEGMENT s AS n < 50")
	f.pass(time.Minute)
	f.do("CREATE CAMPAIGN c FOR n < 20 WITH (channel = mail); SEND CAMPAIGN c")
	f.becomes("done")
	f.pass(time.Minute)
	f.do("TRACK open FOR contacts WHERE (n < 2 OR (n < 8 AND NOT DID sent)) ID 'o' (campaign = 'c')")
	f.do("TRACK purchase FOR contacts WHERE (n > 15 AND NOT DID sent) ID 'p' (amount = 1)")
	for _, subject := range []string{"CAMPAIGNS", "CAMPAIGN c BY CHANNEL", "CAMPAIGN c BY SEGMENT s"} {
		for row := range strings.Lines(strings.TrimSpace(f.do("REPORT " + subject + " WITH (conditions, attribution = last_mail)"))) {
			cells := strings.Split(row, " | ")
			f.answers("COUNT "+cells[openedIf], "4")
			f.answers("COUNT "+cells[boughtIf], "2")
		}
	}
}

func TestAPlanWithoutAReceiverHoldsNobodyBack(t *testing.T) {
	f := newSharing(t)
	f.do("CREATE CHANNEL post ADDRESS email CONSENT (opt_in); CREATE CAMPAIGN c FOR TRUE WITH (channel = post); SEND CAMPAIGN c")
	f.restart()
	f.says("SHOW CAMPAIGN c", "done | 1 | 100 | 0 | 0 | 0 | 0 |")
}

func TestADuplicateCountsOnceItsFailedMailIsSent(t *testing.T) {
	f := newSharing(t)
	f.reject.Store(true)
	f.do("ALTER EVENT purchase ID event_id; CREATE CAMPAIGN c FOR n < 2 WITH (channel = mail, retry = 1ms); SEND CAMPAIGN c")
	f.becomes("done | 1 | 1 | 0 | 0 | 0 | 0 | 1 |")
	f.pass(time.Minute)
	f.do("TRACK purchase FOR contacts WHERE n < 2 ID 'early' (amount = 50)")
	f.pass(time.Minute)
	f.reject.Store(false)
	f.do("RESUME CAMPAIGN c")
	f.awaitNoTriggers()
	f.pass(time.Minute)
	f.do("TRACK purchase FOR contacts WHERE n < 2 ID 'late' (amount = 1)")
	f.reports("REPORT CAMPAIGN c", []int{reportBought, reportRevenue}, "1 2")
}
