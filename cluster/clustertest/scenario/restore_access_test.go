package scenario_test

import (
	"reflect"
	"testing"
)

func TestRevocationsFromBeforeTheUpgradeOutlastARestore(t *testing.T) {
	f := newRestoringAtVersion11(t)
	f.do("CREATE TOKEN leaked ROLES read ON shop; CREATE TOKEN renewed ROLES read ON shop; CREATE SOURCE site TRACKING")
	f.do("CREATE USER maria PASSWORD 'the old password' ROLES read ON shop")
	id := f.backUpBase("")
	f.do("DROP TOKEN leaked; DROP TOKEN renewed; CREATE TOKEN renewed ROLES read ON shop; ROTATE KEY OF SOURCE site OVERLAP 0s")
	f.do("ALTER USER maria PASSWORD 'the new password'")
	f.finalize()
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
