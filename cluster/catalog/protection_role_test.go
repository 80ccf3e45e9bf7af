package catalog

import "testing"

// A node of 0.3.0 would apply the command without any effect.
func TestKeepingARoleWaitsForTheUpgrade(t *testing.T) {
	keep := &Command{Op: OpKeepProtection, Protection: &Protection{Subject: Subject{Kind: EventSubject, Name: "optout"}}}
	if got := keep.NeedsVersion(); got != VersionOfSafeDefaults {
		t.Errorf("the command needs version %d; want %d", got, VersionOfSafeDefaults)
	}
}
