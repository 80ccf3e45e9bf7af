package catalog

import (
	"slices"
	"testing"
)

// 0.3.0 has logged no opt-out in events, so a backup from before the upgrade may lack some.
func TestUpgradeLogsAGapForABaseWithChannels(t *testing.T) {
	c, base := olderShop(t, "email", map[string]string{})
	c.st.Backups.Salt, c.st.Backups.Stores = "salt", []BackupStore{{}}
	isGap := func(p Protection) bool {
		return p.Subject == GapOfOlderRelease.On("").Subject && p.Tenant == c.Tenant(c.BaseByID(base))
	}
	for raise, want := range []bool{true, false} {
		c.st.Protections.Pending = nil
		mustApply(t, c, &Command{Op: OpRaiseCluster, Cluster: VersionOfSafeDefaults})
		if got := slices.ContainsFunc(c.ProtectionLog().Pending, isGap); got != want {
			t.Errorf("raise %d has logged a gap: %v", raise+1, got)
		}
	}
}
