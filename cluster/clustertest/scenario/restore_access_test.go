package scenario_test

import (
	"reflect"
	"testing"
)

// After its backup the server has dropped the token leaked, replaced the token renewed, rotated the key of a source, and changed the
// password of maria.
func TestRevocationsFromBeforeTheUpgradeOutlastARestore(t *testing.T) {
	f, notes := newUpgraded(t, "15-revocations")
	id := notes["backup"]
	f.backUpBase("") // the server learns where the store is now
	f.do("ALTER USER maria WITH (rate = 5)")
	maria, site := f.node.Catalog().Principal("maria"), f.node.Catalog().AllSources()[0]
	f.restoreFolder(id)
	all := f.node.Catalog().Principals()
	if len(all) != 1 || !reflect.DeepEqual(all[0].Password, maria.Password) || all[0].Limits != maria.Limits {
		t.Errorf("the restored server has %v, and not only maria as she was last", all)
	}
	if f.node.Catalog().SourceWithKey(site.Key, 0) == nil {
		t.Error("the source has its old key again")
	}
	f.backUpBase("")
	if branches := f.node.Catalog().Backups().History(); len(branches) < 3 {
		t.Errorf("the restored server does not continue the history of the upgraded one: %d runs", len(branches))
	}
}
