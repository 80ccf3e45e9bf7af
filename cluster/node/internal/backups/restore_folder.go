package backups

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Writing a data folder from the files of a backup. Each group gets its image and an empty log. No node runs meanwhile.

// Restore writes a backup into a new or empty folder. A node starts alone on it, and first erases the contacts that were erased
// after the backup. Other nodes may then join.
func Restore(ctx context.Context, store *backup.Store, m *backup.Manifest, dir string) error {
	r, err := newRestoration(ctx, store, m)
	if err != nil {
		return err
	}
	return r.write(ctx, dir)
}

// TriggersInBackup counts the triggers of a backup, or those of one of its bases if base is not nil.
func TriggersInBackup(ctx context.Context, store *backup.Store, m *backup.Manifest, base *string) (int, error) {
	r := &restoration{store: store, from: m, files: m.Files}
	if err := r.openCatalog(ctx); err != nil {
		return 0, err
	}
	if base == nil {
		return len(r.cat.AllTriggers()), nil
	}
	sch, ok := r.cat.Base(*base)
	if !ok {
		return 0, nil
	}
	return len(r.cat.Triggers(sch.Base)), nil
}

// restoration is what a restored data folder is made of.
type restoration struct {
	store    *backup.Store // without the entries of other branches
	selected *backup.Selection
	from     *backup.Manifest
	files    []backup.StoredFile
	extra    map[string][]byte // files beside the groups, by name
	format   int

	cat        *catalog.Catalog // if not nil, it is written in place of the backup's
	head       []byte           // of the image of cat: the part that is the group's own
	base       *schema.Schema   // if not nil, the only one that is kept
	assignment assignment
}

// newRestoration describes the folder of a node that is alone and has the whole backup.
func newRestoration(ctx context.Context, store *backup.Store, m *backup.Manifest) (*restoration, error) {
	if newest := datadir.FormatOf(replica.NewestVersion()); m.Format > newest {
		return nil, fmt.Errorf("the backup %s has format %d, and this Muster reads up to format %d; use the newer Muster", m.ID, m.Format, newest)
	}
	selected, err := store.Select(ctx, m)
	if err != nil {
		return nil, err
	}
	store = store.Only(selected)
	ledger, err := store.Ledger(ctx, m.Salt)
	if err != nil {
		return nil, err
	}
	extra := map[string][]byte{ledgerName: ledger.For(m)}
	if len(selected.History) > 0 {
		extra[historyName], _ = json.Marshal(selected.History) // it has only texts and numbers
	}
	format := max(m.Format, datadir.FloorFormat()) // the catalog may be written again, in today's encoding
	return &restoration{store: store, selected: selected, from: m, files: slices.Clone(m.Files), extra: extra, format: format}, nil
}

// storedProtections returns the objects of a tenant for protectionsAfter. The catalog must be open.
func (r *restoration) storedProtections(ctx context.Context, tenant string) ([][]byte, error) {
	objects, err := r.store.ProtectionsBeside(ctx, r.selected, r.from.Salt, tenant)
	if err != nil {
		return nil, err
	}
	beside, err := decodeProtections(objects...)
	if err != nil {
		return nil, err
	}
	for i := range beside {
		beside[i].Sequence = max(beside[i].Sequence, r.cat.ProtectionLog().Sequence+1)
	}
	objects, err = r.store.Protections(ctx, r.from.Salt, tenant)
	return append(objects, encodeProtections(beside)), err
}

// openCatalog reads the catalog of the backup, so that it can be changed.
func (r *restoration) openCatalog(ctx context.Context) error {
	if r.cat != nil {
		return nil
	}
	var head bytes.Buffer
	cat := catalog.New()
	err := fmt.Errorf("it lacks the group %s", metaGroup)
	if i := slices.IndexFunc(r.files, func(f backup.StoredFile) bool { return f.Group == metaGroup.String() }); i >= 0 {
		err = r.store.Read(ctx, r.files[i:i+1], func(_ backup.File, content io.Reader) error {
			if err := replica.CopyHead(&head, content); err != nil {
				return err
			}
			return cat.Restore(content)
		})
	}
	if err != nil {
		return fmt.Errorf("the backup %s was not restored: %w", r.from.ID, err)
	}
	r.cat = cat
	r.head = head.Bytes()
	return nil
}

func (r *restoration) write(ctx context.Context, dir string) error {
	if r.from.Base != "" {
		return fmt.Errorf("the backup %s has only the base %q, which makes no data folder; start a server, and restore it with --base instead of --data", r.from.ID, r.from.Base)
	}
	later, err := r.laterProtections(ctx)
	if err != nil {
		return err
	}
	if len(later) > 0 {
		r.extra[protectionsName] = encodeProtections(later)
	}
	folder, err := newFolderWriter(dir)
	if err != nil {
		return err
	}
	folder.assignment = r.assignment
	// The ledger is written first and the marker last, so no node can start on the data without repeating the erasures.
	for name, content := range r.extra {
		err = errors.Join(err, durable.ReplaceFile(filepath.Join(dir, name), content))
	}
	if err == nil {
		err = r.store.Read(ctx, r.files, func(f backup.File, content io.Reader) error {
			return folder.add(f, func(w io.Writer) error { return r.copyFile(w, f, content) })
		})
	}
	if err == nil {
		err = folder.finish(r.format)
	}
	if err != nil {
		return fmt.Errorf("the backup %s was not restored: %w; delete %s before you try again", r.from.ID, err, dir)
	}
	return nil
}

// laterProtections returns those that the server and its bases got after the backup.
func (r *restoration) laterProtections(ctx context.Context) ([]catalog.Protection, error) {
	tenants, err := r.store.ProtectedTenants(ctx, r.from.Salt)
	if err != nil {
		return nil, err
	}
	opened := *r // a catalog that nothing changes is copied as it is
	if err := opened.openCatalog(ctx); err != nil {
		return nil, err
	}
	read := func(tenant catalog.TenantID) ([][]byte, error) {
		if _, isProtected := tenants[string(tenant)]; !isProtected {
			return nil, nil
		}
		return opened.storedProtections(ctx, string(tenant))
	}
	var all []catalog.Protection
	bases := map[string]*schema.Schema{string(catalog.ServerTenant): nil}
	for _, sch := range opened.cat.Bases() {
		if !catalog.IsHidden(sch.Name) {
			bases[string(opened.cat.Tenant(sch))] = sch
		}
	}
	for _, tenant := range slices.Sorted(maps.Keys(bases)) {
		sch := bases[tenant]
		objects, err := read(catalog.TenantID(tenant))
		if err != nil {
			return nil, err
		}
		later, err := protectionsAfter(opened.cat, sch, objects)
		if err != nil {
			return nil, err
		}
		later, _, err = copyReader{cat: opened.cat, erasures: r.extra[ledgerName], objects: read}.follow(later)
		if err != nil {
			return nil, err
		}
		all = append(all, later...)
	}
	return all, nil
}

func (r *restoration) copyFile(w io.Writer, f backup.File, content io.Reader) error {
	switch {
	case f.Group == metaGroup.String() && r.cat != nil:
		return writeCatalog(w, r.head, r.cat)
		// Of a group's image only the one base is kept, with its system base.
	case f.Feed == "" && r.base != nil:
		if err := replica.CopyHead(w, content); err != nil {
			return err
		}
		if systemBase := r.cat.Annex(r.base.Base); systemBase != nil {
			return fsm.CopyBase(w, content, r.base.Base, systemBase.Base)
		}
		return fsm.CopyBase(w, content, r.base.Base)
	}
	_, err := io.Copy(w, content)
	return err
}

func writeCatalog(w io.Writer, head []byte, cat *catalog.Catalog) error {
	image, err := cat.Snapshot()
	if err != nil {
		return err
	}
	defer image.Release()
	if _, err := w.Write(head); err != nil {
		return err
	}
	_, err = image.WriteTo(w)
	return err
}

// folderWriter makes a data folder of the files of a backup.
type folderWriter struct {
	dir        string
	paced      bool // by limits: a server writes beside its logs
	limits     replica.Limits
	assignment assignment
	reached    map[string]uint64 // by datadir.ReachedKey
	mark       string            // see writtenFolder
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
		if e.Name() != datadir.LostAndFound {
			return nil, diag.New(diag.Exists, diag.Span{}, "%s is not empty: it has %s", dir, e.Name()).WithHint("choose a new or an empty folder")
		}
	}
	return &folderWriter{dir: dir, reached: map[string]uint64{}}, nil
}

// add is a FileSink.
func (w *folderWriter) add(f backup.File, write func(io.Writer) error) error {
	group := filepath.Join(w.dir, f.Group)
	if f.Feed == "" {
		id, err := placement.FindGroup(f.Group)
		if err != nil {
			return err
		}
		w.reached[datadir.ReachedKey(f.Group, w.assignment.replicaID(id))] = f.Index
		cfg := replica.Config{Dir: group, Name: f.Group, Limits: w.limits}
		if w.assignment.table == nil {
			return replica.Seed(cfg, f.Index, w.paced, write)
		}
		return replica.SeedAmong(cfg, w.assignment.members(id), f.Index, w.paced, write)
	}
	var content bytes.Buffer
	if err := write(&content); err != nil {
		return err
	}
	return fsm.WriteFeedFile(group, schema.BaseID(f.Base), f.Feed, content.Bytes())
}

// finish writes the marker, without which no node starts on the folder. Without an assignment it names no node and no cluster.
func (w *folderWriter) finish(format int) error {
	for _, id := range rpc.AllGroups {
		if !w.assignment.holds(id.String()) {
			continue
		}
		// A group that is missing would start empty, and its contacts would be lost without a word.
		if w.reached[datadir.ReachedKey(id.String(), w.assignment.replicaID(int(id)))] == 0 {
			return fmt.Errorf("it lacks the group %s", id)
		}
		if err := datadir.WriteReached(w.dir, id.String(), w.reached); err != nil {
			return err
		}
	}
	// This file has the first start complete the restore.
	if err := durable.ReplaceFile(filepath.Join(w.dir, restoredName), []byte(w.mark)); err != nil {
		return err
	}
	m := datadir.Marker{Product: "muster", Format: format}
	if t := w.assignment.table; t != nil {
		m.Node = w.assignment.node
		m.Member = &datadir.Membership{Cluster: t.Cluster, Name: t.NameOf(m.Node), Replicas: datadir.ReplicasOn(t, m.Node), Addresses: datadir.AddressesOf(t)}
		if err := durable.ReplaceFile(datadir.MemberFlag(w.dir), nil); err != nil {
			return err
		}
	}
	return datadir.WriteMarker(w.dir, m)
}
