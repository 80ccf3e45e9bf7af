package enginetest_test

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/vectors.txt anew")

// TestFault32HashVectors holds every architecture to the same hashes of states and answers, since replicas on different machines
// compare the first and clients the second. `make long TEST=arm64` runs it under qemu.
func TestFault32HashVectors(t *testing.T) {
	testseed.SkipIfQuick(t)
	const file = "testdata/vectors.txt"
	var got strings.Builder
	for seed := range uint64(24) {
		sc := newWhole(seed, 40)
		if seed%4 == 0 {
			sc = newScenario(seed, 40)
		}
		sc.statements = withoutLimits(sc.statements)
		b, err := sc.record(sc.spread)
		if err != nil {
			t.Fatal(err)
		}
		st := sc.stateOf(t, b)
		b.Close()
		fmt.Fprintf(&got, "seed %02d: state %016x, answers %.8x\n", seed, st.hash, sha256.Sum256([]byte(st.answers)))
		fmt.Fprintf(&got, "seed %02d: state in parts %016x\n", seed, st.partHash)
	}
	if *rewrite {
		if err := os.WriteFile(file, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(got.String()) {
		if !strings.Contains(string(want), line) {
			t.Errorf("%s lacks %s", file, line)
		}
	}
	if t.Failed() {
		t.Log("run with -rewrite only if the random writes or statements have changed")
	}
}
