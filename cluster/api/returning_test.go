package api

import (
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// The memory grows from too little to enough, so the statement fails before its first write, then after it, and then not at all.
// Its rows take two pages.
func TestReturningBeyondTheMemorySaysWhatItHasWritten(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const contacts = 30_000
	var refused, failedHalfway, succeeded bool
	for mebibytes := int64(40); mebibytes < 200 && !succeeded; mebibytes += 8 {
		s := New(fixture.Node(t, node.Config{Memory: mebibytes << 20, Resident: func() int64 { return 10 << 20 }}), Config{}).Local()
		mustDo(t, s, "CREATE BASE shop WITH (spread = 1)")
		manyContacts(t, s, contacts)
		shown, err := do(s, "UPDATE contacts SET n = -1 WHERE TRUE RETURNING *")
		written := mustDo(t, s, "COUNT n = -1")
		switch {
		case err == nil:
			succeeded = true
			if written != strconv.Itoa(contacts) || len(shown.Rows) != contacts {
				t.Errorf("%s rows are written, and %d returned", written, len(shown.Rows))
			}
		case written == "0":
			refused = true
		default:
			failedHalfway = true
			if !strings.Contains(strings.ReplaceAll(err.Error(), ",", ""), written+" rows are updated") {
				t.Errorf("with %d MiB, %s rows are written: %v", mebibytes, written, err)
			}
		}
	}
	if !refused || !failedHalfway || !succeeded {
		t.Errorf("refused %v, failed halfway %v, succeeded %v; want all three", refused, failedHalfway, succeeded)
	}
}
