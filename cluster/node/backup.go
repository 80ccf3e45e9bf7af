package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
)

// Backup writes a data folder with all that the node holds at one moment, while it goes on serving. Writers wait for the
// milliseconds that it takes to pin all groups: what was answered before is in the backup whole. The folder must be new or
// empty; it is a data folder once its marker is there, which is written last.
func (n *Node) Backup(ctx context.Context, dir string) error {
	if err := n.roomForBackup(dir); err != nil {
		return err
	}
	pins, err := n.pinAll()
	defer func() {
		for _, p := range pins {
			p.Release()
		}
	}()
	if err != nil {
		return unread(err)
	}
	had := map[string]uint64{}
	for i, g := range n.replicas() {
		had[g.Name()] = pins[i].Index()
	}
	if err := n.copyFeeds(ctx, dir); err != nil {
		return notWritten(dir, err)
	}
	for i, g := range n.replicas() {
		if err := ctx.Err(); err != nil {
			return err
		}
		to := filepath.Join(dir, g.Name())
		if err := pins[i].WriteTo(to); err != nil {
			return notWritten(dir, err)
		}
		if err := replaceFile(filepath.Join(to, reachedName), encodeReached(had)); err != nil {
			return notWritten(dir, err)
		}
	}
	return writeMarker(dir, markerContent{Product: "muster", Format: n.marker.read().Format}) // who starts with it is another node
}

// copyFeeds copies the kept transitions, after the groups were pinned. A start cuts off what was added since.
func (n *Node) copyFeeds(ctx context.Context, dir string) error {
	for _, g := range n.locals() {
		for _, base := range g.sm.bases() {
			f := g.feed(base)
			if f == nil || ctx.Err() != nil {
				continue
			}
			to := filepath.Join(dir, g.Name())
			if err := errors.Join(replica.MakeDir(to), f.CopyTo(feedDir(to, base))); err != nil {
				return err
			}
		}
	}
	return nil
}

func notWritten(dir string, err error) error {
	return diag.New(diag.Unavailable, diag.Span{}, "the backup in %s could not be finished: %v", dir, err).
		WithHint("delete the folder, see to what is wrong, and begin again; the server's own data is as it was")
}

// roomForBackup makes the folder, or finds it empty.
func (n *Node) roomForBackup(dir string) error {
	if !filepath.IsAbs(dir) {
		return diag.New(diag.Invalid, diag.Span{}, "%q is no absolute path; the server writes the backup, from a folder of its own", dir).
			WithHint("write the whole path, such as /backups/monday")
	}
	if own, err := filepath.Abs(n.cfg.Dir); n.cfg.Dir != "" && err == nil && (dir == own || strings.HasPrefix(filepath.Clean(dir)+"/", own+"/")) {
		return diag.New(diag.Invalid, diag.Span{}, "%s lies in the data folder", dir).WithHint("choose a folder elsewhere, best on another disk")
	}
	if err := replica.MakeDir(dir); err != nil {
		return diag.New(diag.Invalid, diag.Span{}, "the server cannot make %s: %v", dir, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return diag.New(diag.Invalid, diag.Span{}, "the server cannot read %s: %v", dir, err)
	}
	for _, e := range entries {
		if e.Name() != lostAndFound {
			return diag.New(diag.Exists, diag.Span{}, "%s is not empty: it has %s", dir, e.Name()).WithHint("a backup needs a folder of its own, such as %s", filepath.Join(dir, "monday"))
		}
	}
	return nil
}

// pinAll pins all groups at one moment. What is pinned must be released, also after an error.
func (n *Node) pinAll() (pins []*replica.Pin, err error) {
	for _, g := range n.replicas() {
		defer g.Hold()()
	}
	var errs []error
	for _, g := range n.replicas() {
		p, err := g.Pin()
		if err != nil {
			errs = append(errs, err)
			continue
		}
		pins = append(pins, p)
	}
	return pins, errors.Join(errs...)
}
