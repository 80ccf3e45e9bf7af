package house

import (
	"slices"
	"strings"
	"testing"
)

// dialers are the packages that connect to a host which a statement or a configuration names, or that start a node which does.
var dialers = []string{
	"cluster/webhook", "cluster/transport/broker", "cluster/backup", "cluster/transport/peer", "cluster/client",
	"cluster/node", "cluster/server", "cluster/clustertest",
}

// TestTestsAskNoNameServer holds that the tests which can name a host have the resolver of storage/testnet, and that the program has not.
func TestTestsAskNoNameServer(t *testing.T) {
	const testnet = module + "/storage/testnet"
	isDialer := func(path string) bool { return slices.Contains(dialers, strings.TrimPrefix(path, module+"/")) }
	dials, guarded := map[string]bool{}, map[string]bool{}
	for _, f := range sources(t) {
		if slices.Contains(f.imports(), testnet) {
			guarded[f.dir] = true
			if !f.test {
				t.Errorf("%s imports storage/testnet, which only tests may", f.path)
			}
		}
		if f.test && (isDialer(f.dir) || slices.ContainsFunc(f.imports(), isDialer)) {
			dials[f.dir] = true
		}
	}
	for dir := range dials {
		if !guarded[dir] {
			t.Errorf("the tests of %s could look up a host; add a file loopback_test.go with: import _ %q", dir, testnet)
		}
	}
}
