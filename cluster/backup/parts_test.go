package backup

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/replica"
)

func TestUnchangedPartsAreNotRead(t *testing.T) {
	dir := t.TempDir()
	store, err := CreateFor(t.Context(), dir, Recipients{})
	if err != nil {
		t.Fatal(err)
	}
	salt := NewSalt()
	var earlier *Parts
	for i, step := range []struct {
		changed, origin uint64 // of the part b
		full, pruned    bool
		read            string
	}{
		{changed: 1, origin: 1, read: "ab"},
		{changed: 1, origin: 1},
		{changed: 2, origin: 1, read: "b"},
		{changed: 2, origin: 2, read: "b"},
		{changed: 2, origin: 2, full: true, read: "ab"},
		{changed: 2, origin: 2, pruned: true, read: "ab"},
	} {
		if step.pruned {
			os.RemoveAll(filepath.Join(dir, blobPrefix))
		}
		w, err := store.BeginWith(t.Context(), Options{Full: step.full, Earlier: earlier})
		if err != nil {
			t.Fatal(err)
		}
		var read, want string
		err = w.Add(File{Group: "d00"}, func(w io.Writer) (err error) {
			for _, p := range []replica.Part{{Name: "a", Origin: 1}, {Name: "b", Changed: step.changed, Origin: step.origin}} {
				want += fmt.Sprint(i) + fmt.Sprint(p)
				fmt.Fprint(w, i)
				err = errors.Join(err, replica.WritePart(w, p, func(w io.Writer) error {
					read += p.Name
					_, err := fmt.Fprint(w, p)
					return err
				}))
			}
			return err
		})
		earlier = w.Parts()
		done, uncommitted := w.Commit(time.Unix(int64(i), 0), 14, salt, nil)
		w.Close()
		m, missing := store.Manifest(t.Context(), done.ID)
		if err := errors.Join(err, uncommitted, missing); err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		if err := store.Copy(t.Context(), &got, &m.Files[0]); err != nil || got.String() != want || read != step.read || done.Bytes != int64(len(want)) {
			t.Errorf("backup %d read %q and has %q, want %q and %q: %v", i, read, &got, step.read, want, err)
		}
	}
}
