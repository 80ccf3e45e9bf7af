package backups

import (
	"maps"
	"testing"

	"github.com/musterdb/muster/cluster/backup"
)

// Earlier releases let a job erase the former ids of contacts that stay, and that job may run again after the upgrade.
func TestErasureOfAnEarlierReleaseLeadsToNoHeir(t *testing.T) {
	const older, newer, repeated = 1, 2, 3
	salt := backup.NewSalt()
	tombstone := func(key uint64) backup.Erasure { return salt.NewTombstone(7, key, 1000) }
	got := heldSinceByKey(salt, []backup.Erasure{
		tombstone(older), tombstone(older).WithHeldSince(0),
		tombstone(newer).WithHeldSince(0),
		tombstone(repeated).WithHeldSince(500), tombstone(repeated).WithHeldSince(0),
	})
	if want := map[uint64]int64{newer: 0, repeated: 500}; !maps.Equal(got, want) {
		t.Errorf("the ids are held since %v; want %v", got, want)
	}
}
