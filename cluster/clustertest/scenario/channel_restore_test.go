package scenario_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// TestSkippedMailsAreThoseOfTheLostServer compares a restored server with the one that has really sent the mails.
func TestSkippedMailsAreThoseOfTheLostServer(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, on := range []string{"EVENT open", "SEGMENT opened ENTERED"} {
		t.Run(on, func(t *testing.T) {
			f := newCampaigning(t)
			f.do("CREATE EVENT sent (step INT); CREATE EVENT held (step INT); CREATE LIVE SEGMENT opened AS DID open")
			f.do("CREATE TRIGGER t ON " + on + " WITH (channel = mail, after = 1h, holdout = 30, record = sent, record_holdout = held, cap = 2 PER 5h)" +
				" THEN AFTER 1h WHERE (n < 15) THEN AFTER 1h THEN AFTER 1d")
			f.do("UPSERT CONTACT 'c0' SET email = NULL; UPDATE contacts SET opt_in = FALSE WHERE n IN (1, 2); UNSUBSCRIBE CONTACTS WHERE (n IN (3, 4)) FROM mail")
			for n := range 30 {
				f.do(fmt.Sprintf("TRACK open FOR 'c%d'", n))
			}
			f.shows("after 30")
			restore := f.backUpPaused()
			const mailed = "COUNT n BETWEEN 5 AND 29 AND bucket('t') >= 3000"
			allWait := "| after " + strings.TrimSpace(f.do(mailed)) + " |"
			for range 3 {
				f.pass(time.Hour)
				f.shows(allWait)
			}
			const recorded = "SELECT 'sent', contact, step, time FROM sent UNION ALL SELECT 'held', contact, step, time FROM held ORDER BY 1, 2, 3"
			want := f.do(recorded)
			f.pass(time.Hour)
			restore()
			f.takeKeys()
			f.do("RESUME TRIGGER t SKIP BEFORE now()")
			f.shows(allWait)
			if got := f.do(recorded); got != want {
				t.Errorf("the copy has recorded\n%s\nand the lost server\n%s", got, want)
			}
			f.arrived(0)
			f.pass(24 * time.Hour)
			f.shows("active | " + strings.TrimSpace(f.do(mailed)) + " | 0 |")
		})
	}
}
