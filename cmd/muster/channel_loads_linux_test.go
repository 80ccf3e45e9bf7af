package main

import (
	"fmt"
	"testing"
)

// The bytes that the server allocates stand for its work, since they hardly depend on the machine.
func TestChannelsAddLittleToAFirstLoad(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: loads 300,000 contacts")
	}
	rows := []byte("id,email,ok")
	for i := range 100_000 {
		rows = fmt.Appendf(rows, "\nc%d,c%d@example.com,%t", i, i, i%3 > 0)
	}
	allocatedWith := func(channels int, scope string) int {
		s := startMeasured(t, 1000)
		s.run(exitOK, "CREATE BASE shop; CREATE ATTRIBUTE email TEXT; CREATE ATTRIBUTE ok BOOL")
		for i := range channels {
			s.run(exitOK, fmt.Sprintf("CREATE CHANNEL mail%d ADDRESS email CONSENT (ok) WITH (consent_scope = '%s')", i, scope))
		}
		before := s.metricInMiB("go_memstats_alloc_bytes_total")
		s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s'", s.file("contacts.csv", string(rows))))
		return s.metricInMiB("go_memstats_alloc_bytes_total") - before
	}
	without := allocatedWith(0, "")
	for _, scope := range []string{"contact", "address"} {
		withThree := allocatedWith(3, scope)
		t.Logf("a load allocates %d MiB without a channel, and %d with three of the scope %s", without, withThree, scope)
		if withThree > 2*without {
			t.Error("that is more than twice as much")
		}
	}
}
