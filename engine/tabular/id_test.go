package tabular

import "testing"

// All short cells of the letters that PlainID cares for.
func TestMayMendMissesNothing(t *testing.T) {
	var try func(cell []byte)
	try = func(cell []byte) {
		id, mend, err := PlainID(cell)
		if !MayMend(cell) && (string(id) != string(cell) || mend != 0 || err != nil) {
			t.Fatalf("%q is passed over, but becomes %q, %d, %v", cell, id, mend, err)
		}
		if len(cell) == 6 {
			return
		}
		for _, letter := range []byte("01., eE+a") {
			try(append(cell, letter))
		}
	}
	try(nil)
	if uuid := "1e4f0a7c-93d2-4b1e-8c55-0d6e2f9a1b37"; MayMend([]byte(uuid)) {
		t.Errorf("%s takes the slow way", uuid)
	}
}
