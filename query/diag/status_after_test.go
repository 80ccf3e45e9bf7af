package diag

import "testing"

func TestAfterChangesNeverSaysTryAgain(t *testing.T) {
	for _, c := range []struct {
		code         Code
		reason, want Reason
	}{
		{Unavailable, Busy, OutcomeUnknown}, {Unavailable, Overloaded, OutcomeUnknown}, {Unavailable, Stopping, OutcomeUnknown},
		{Unavailable, NoLeader, OutcomeUnknown}, {Unavailable, "", OutcomeUnknown}, {RateLimited, "", OutcomeUnknown},
		{Unavailable, DiskFull, DiskFull}, {Invalid, "", ""},
	} {
		shared := New(c.code, Span{}, "no").Because(c.reason)
		if got := shared.AfterChanges("look first"); got.SaysTryAgain() || got.Reason != c.want || got.Hint != "look first" || shared.Hint != "" {
			t.Errorf("%s %s becomes %s %s", c.code, c.reason, got.Code, got.Reason)
		}
	}
}
