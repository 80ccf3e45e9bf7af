package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Restore writes a backup into a new or empty folder. A node starts alone on it, and first erases the contacts that were erased
// after the backup. Other nodes may then join.
func Restore(ctx context.Context, store *backup.Store, m *backup.Manifest, dir string) error {
	ledger, err := ledgerToRestore(ctx, store, m)
	if err != nil {
		return err
	}
	return restoration{files: m.Files, extra: map[string][]byte{ledgerName: ledger}, format: m.Format}.write(ctx, store, m.ID, dir)
}

// ledgerToRestore returns the ledger of a backup that this program can restore.
func ledgerToRestore(ctx context.Context, store *backup.Store, m *backup.Manifest) (backup.Ledger, error) {
	if newest := formatOf(replica.NewestVersion()); m.Format > newest {
		return nil, fmt.Errorf("the backup %s has format %d, and this Muster reads up to format %d; use the newer Muster", m.ID, m.Format, newest)
	}
	return store.Ledger(ctx, m.Salt)
}

// restoration is what a restored data folder is made of.
type restoration struct {
	files  []backup.StoredFile
	extra  map[string][]byte // files beside the groups, by name
	format int
	image  func(w io.Writer, group string, content io.Reader) error // changes the images; nil copies them
}

func (r restoration) write(ctx context.Context, store *backup.Store, id, dir string) error {
	folder, err := newFolderWriter(dir)
	if err != nil {
		return err
	}
	for name, content := range r.extra {
		err = errors.Join(err, durable.ReplaceFile(filepath.Join(dir, name), content))
	}
	if err == nil {
		err = store.Read(ctx, r.files, func(f backup.File, content io.Reader) error {
			return folder.add(f, func(w io.Writer) error {
				if f.Feed == "" && r.image != nil {
					return r.image(w, f.Group, content)
				}
				_, err := io.Copy(w, content)
				return err
			})
		})
	}
	if err == nil {
		err = folder.finish(r.format)
	}
	if err != nil {
		return fmt.Errorf("the backup %s was not restored: %w; delete %s before you try again", id, err, dir)
	}
	return nil
}

// folderWriter makes a data folder of the files of a backup.
type folderWriter struct {
	dir     string
	paced   bool // by limits: a server writes beside its logs
	limits  replica.Limits
	reached map[string]uint64 // by group
}

// newFolderWriter makes the folder, or finds it empty.
func newFolderWriter(dir string) (*folderWriter, error) {
	if err := replica.MakeDir(dir); err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "%s cannot be made: %v", dir, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "%s cannot be read: %v", dir, err)
	}
	for _, e := range entries {
		if e.Name() != lostAndFound {
			return nil, diag.New(diag.Exists, diag.Span{}, "%s is not empty: it has %s", dir, e.Name()).WithHint("choose a new or an empty folder")
		}
	}
	return &folderWriter{dir: dir, reached: map[string]uint64{}}, nil
}

// add is a fileSink.
func (w *folderWriter) add(f backup.File, write func(io.Writer) error) error {
	group := filepath.Join(w.dir, f.Group)
	if f.Feed == "" {
		w.reached[f.Group] = f.Index
		return replica.Seed(replica.Config{Dir: group, Name: f.Group, Limits: w.limits}, f.Index, w.paced, write)
	}
	var content bytes.Buffer
	if err := write(&content); err != nil {
		return err
	}
	return fsm.WriteFeedFile(group, schema.BaseID(f.Base), f.Feed, content.Bytes())
}

// finish writes the marker, without which no node starts on the folder. It names no node and no cluster.
func (w *folderWriter) finish(format int) error {
	for _, id := range allGroups {
		if w.reached[id.String()] == 0 {
			return fmt.Errorf("it lacks the group %s", id)
		}
		if err := durable.ReplaceFile(filepath.Join(w.dir, id.String(), reachedName), encodeReached(w.reached)); err != nil {
			return err
		}
	}
	if err := durable.ReplaceFile(filepath.Join(w.dir, restoredName), nil); err != nil {
		return err
	}
	return writeMarker(w.dir, markerContent{Product: "muster", Format: format})
}
