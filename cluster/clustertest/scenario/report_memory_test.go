package scenario_test

import (
	"fmt"
	"strings"
	"testing"
)

// The rows that these reports join do not fit into the memory of the token, unless the shards join them range by range.
func TestReportNeedsNoMemoryForEachContact(t *testing.T) {
	t.Parallel()
	const contacts, campaigns = 6000, 150
	f := newClocked(t)
	for _, definition := range []string{
		"sent (campaign TEXT, key TEXT) WITH (role = sent)", "purchase (amount INT) WITH (role = bought)",
		"mail (kind TEXT, campaign TEXT, key TEXT, permanent BOOL) WITH (role_by = kind, role = 'sent: sent; opened: opened')",
	} {
		mustDo(t, f.s, "CREATE EVENT "+definition)
	}
	insert := func(rows int, into, values string) {
		mustDo(t, f.s, fmt.Sprintf("INSERT INTO %s SELECT concat('c', n) AS contact, %s FROM generate_series(1, %d) g (n)", into, values, rows))
	}
	insert(contacts, "sent (contact, time, campaign, key)", fmt.Sprintf("now() - 3h, concat('w', n %% %d) AS name, concat('k', n) AS mail_key", campaigns))
	insert(contacts, "purchase (contact, time, amount)", "now() - 1h, 1 AS amount")
	insert(3, "mail (contact, time, kind, permanent)", "now() - 2h, 'bounced', TRUE")
	insert(3, "mail (contact, time, kind, key)", "now() - 2h, 'opened', concat('k', n) AS mail_key")
	insert(1, "mail (contact, time, kind, campaign)", "now() - 4h, 'sent', 'rare'")

	small := withToken(t, f.s, "small ROLES read ON shop WITH (memory = 2MB)")
	rows := strings.Split(strings.TrimSpace(mustDo(t, small, "REPORT CAMPAIGNS WITH (attribution = last_mail)")), "\n")
	total := strings.Split(rows[len(rows)-1], " | ")
	if got, want := total[reportOpened]+" "+total[reportBought], fmt.Sprint(3, contacts-3); got != want {
		t.Errorf("the total has %s as its opens and buyers; want %s", got, want)
	}
}
