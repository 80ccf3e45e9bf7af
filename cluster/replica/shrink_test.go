package replica

import (
	"os"
	"path/filepath"
	"testing"
)

func TestRemovedImageShrinksUnlessUsed(t *testing.T) {
	const id, size = "1", 3 * shrinkStep
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	for use, want := range map[string]int64{"read before": shrinkStep, "being read": size, "linked": size} {
		d, err := openDiskImages(t.TempDir())
		check(err)
		check(os.Mkdir(d.path(id, ""), 0o700))
		witness, err := os.Create(d.path(id, stateName))
		check(err)
		defer witness.Close()
		check(witness.Truncate(size))
		reader, err := d.state(id)
		check(err)
		defer reader.Close()
		if use != "being read" {
			check(reader.Close())
		}
		if use == "linked" {
			check(os.Link(witness.Name(), filepath.Join(t.TempDir(), "copy")))
		}
		check(d.remove(id))
		info, err := witness.Stat()
		if check(err); info.Size() != want {
			t.Errorf("an image that was %s had %d bytes when it was removed, want %d", use, info.Size(), want)
		}
	}
}
