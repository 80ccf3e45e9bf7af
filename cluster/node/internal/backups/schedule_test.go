package backups

import (
	"testing"
	"time"
)

func TestDueSince(t *testing.T) {
	const day = 24 * time.Hour
	nightly := BackupSchedule{Every: day, Offset: 2 * time.Hour}
	for now, want := range map[time.Duration]time.Duration{
		day + 2*time.Hour - time.Millisecond: 2 * time.Hour,
		day + 2*time.Hour:                    day + 2*time.Hour,
		2 * day:                              day + 2*time.Hour,
		time.Hour:                            -22 * time.Hour,
	} {
		if got := nightly.dueSince(now.Milliseconds()); got != want.Milliseconds() {
			t.Errorf("at %v a backup is due since %d ms, want %v", now, got, want)
		}
	}
}
