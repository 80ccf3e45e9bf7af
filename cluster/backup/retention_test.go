package backup

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestRetention(t *testing.T) {
	s := sieve{left: Retention{Newest: 2, Days: 3, Weeks: 3, Months: 3}}
	var kept []string
	for at := time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC); at.Year() > 2024; at = at.Add(-12 * time.Hour) {
		if at.Month() != time.November && s.keeps(at.In(time.FixedZone("", 13*3600))) { // the server was off in November
			kept = append(kept, at.Format("01-02T15"))
		}
	}
	if got, want := strings.Join(kept, " "), "01-05T12 01-05T00 01-04T12 01-03T12 12-31T12 12-27T12 10-31T12"; got != want {
		t.Errorf("kept %s, want %s", got, want)
	}
}

func TestDatabasesOfOneStore(t *testing.T) {
	ctx := t.Context()
	s, err := Create(ctx, t.TempDir())
	check(t, err)
	foreign := func(salt Salt, want string) {
		t.Helper()
		if got, err := s.Foreign(ctx, salt); got != want || err != nil {
			t.Errorf("foreign to %q is %q, want %q: %v", salt, got, want, err)
		}
	}
	add := func(salt Salt, scheduled bool) string {
		return commit(t, s, Options{Salt: salt, Scheduled: scheduled}, time.Unix(seconds.Add(1), 0), nil).ID
	}
	foreign("", "")
	add("OWN", false)
	old, own := add("OWN", true), add("OWN", true)
	foreign("OWN", "")
	foreign("", own)
	foreign("OTHER", own)
	add("OTHER", true)
	other := add("OTHER", true)
	foreign("OTHER", "")
	_, err = s.Manifest(ctx, "")
	refused(t, err, own+" and "+other)
	if latest, err := s.Latest(ctx, "OWN"); latest.ID != own || err != nil {
		t.Errorf("the latest is %s, want %s: %v", latest.ID, own, err)
	}
	if dropped, err := s.RetainScheduled(ctx, "OWN", Retention{Newest: 1}); !slices.Equal(dropped, []string{old}) || err != nil {
		t.Errorf("the schedule dropped %v, want %s: %v", dropped, old, err)
	}
}
