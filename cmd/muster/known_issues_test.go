package main

import (
	"regexp"
	"strconv"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// These are the open faults that a script cannot show.

func TestKnownIssueDeletionFreesNoQuota(t *testing.T) {
	s := newShop(t)
	s.run(exitOK, "CREATE ATTRIBUTE note TEXT; INSERT INTO contacts (id, note) SELECT 'c' || i, md5('c' || i) FROM generate_series(1000, 5999) g(i)")
	usage := func() int {
		said := s.run(exitOK, "SHOW USAGE", "--format", "ndjson")
		match := regexp.MustCompile(`"bytes":(\d+)`).FindStringSubmatch(said)
		if match == nil {
			t.Fatal(said)
		}
		size, _ := strconv.Atoi(match[1])
		return size
	}
	before := usage()
	s.run(exitOK, "DELETE FROM contacts WHERE id < 'c3000'")
	s.is("COUNT", "3000")
	hasFallen := usage() < before
	fixture.KnownIssue(t, hasFallen, true, false)
}
