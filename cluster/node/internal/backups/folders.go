package backups

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
)

// A folder that Backup has written gets the erasures that come later, in the file that a restore from a store leaves (ledgerName). Its
// first start repeats them. People move and delete such folders without telling the server, so one that is gone is no alarm, and they
// are not among the catalog's stores. Only the node that wrote them knows them. A moved one fetches its erasures (folders_moved.go).

const (
	updateFoldersCall rpc.NodeCall[none, none] = "update-backup-folders"

	// foldersName is the file in a node's data folder that has its writtenFolders.
	foldersName = "backup-folders.json"
)

// writtenFolder is a data folder that Backup has written.
type writtenFolder struct {
	Path string `json:"path"`
	// Mark is the content of its file restoredName. Without that, a server has started on it, or it is another folder by now.
	Mark string `json:"mark"`
	// Writer is the data folder that was backed up. A copy of that has other erasures, and must leave the folder alone.
	Writer string    `json:"writer"`
	Time   time.Time `json:"time"`
	// The backup knows the ledger up to the byte From, and the folder's file has the rest up to To.
	From int `json:"from"`
	To   int `json:"to"`
}

// writtenFolders are those of one node.
type writtenFolders struct {
	mu     sync.Mutex
	isRead bool
	all    []writtenFolder
}

// updateFolders adds folders to those of this node, and brings all the erasures that they lack.
func (k *Keeper) updateFolders(added ...writtenFolder) error {
	f := &k.folders
	f.mu.Lock()
	defer f.mu.Unlock()
	own, err := filepath.Abs(k.cfg.Dir)
	if err != nil {
		return err
	}
	list := filepath.Join(own, foldersName)
	if !f.isRead && k.cfg.Dir != "" {
		// A list that cannot be read must not stop new backups, and is replaced.
		if text, err := os.ReadFile(list); err == nil && json.Unmarshal(text, &f.all) != nil {
			k.cfg.Logger.Warn("a damaged file is replaced, so erasures no longer reach the folders of earlier backups", "file", list)
			f.all = nil
		}
	}
	f.isRead = true
	for i := range added {
		added[i].Writer = own
	}
	var kept []writtenFolder
	failure := k.updateLedgerCopy(len(added) > 0)
	for _, folder := range slices.Concat(f.all, added) {
		if folder.Writer != own {
			continue
		}
		stays, err := folder.update(k.cat.Backups().Ledger)
		failure = errors.Join(failure, err)
		if stays {
			kept = append(kept, folder)
		} else {
			k.cfg.Logger.Info("the folder of a backup is gone or in use, so no more erasures are written into it", "folder", folder.Path)
		}
	}
	if slices.Equal(kept, f.all) {
		return failure
	}
	f.all = kept
	if k.cfg.Dir == "" {
		return failure
	}
	text, _ := json.Marshal(kept) // they are plain data
	return errors.Join(failure, durable.ReplaceFile(list, text))
}

// update writes the erasures since the backup into the folder if it lacks some. stays is false if the folder is no backup any more.
func (f *writtenFolder) update(ledger backup.Ledger) (stays bool, _ error) {
	if len(ledger) <= f.To {
		return true, nil
	}
	mark, err := os.ReadFile(filepath.Join(f.Path, restoredName))
	if errors.Is(err, fs.ErrNotExist) || err == nil && string(mark) != f.Mark {
		return false, nil
	}
	if err == nil {
		err = durable.ReplaceFile(filepath.Join(f.Path, ledgerName), ledger[f.From:].For(&backup.Manifest{Summary: backup.Summary{Time: f.Time}}))
	}
	if err == nil {
		f.To = len(ledger)
	}
	return true, err
}

// updateOwnFolders is tried again every minute.
func (k *Keeper) updateOwnFolders() {
	if err := k.updateFolders(); err != nil {
		k.cfg.Logger.Warn("an erasure has not reached the folder of a backup; until it does, a server on that folder has the contact", "err", err)
	}
}

func (k *Keeper) serveFolders() {
	updateFoldersCall.Handle(k.router, func(ctx context.Context, _ none) (none, error) {
		err := k.host.SyncCatalog(ctx)
		k.updateOwnFolders()
		return none{}, err
	})
}

// sendErasuresToFolders has each node update its folders. One that does not answer in time does that by itself.
func (k *Keeper) sendErasuresToFolders(ctx context.Context) {
	if k.cat.ClusterVersion() < catalog.VersionOfSafeDefaults {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, ledgerTimeout)
	defer cancel()
	nodes := k.member.NodesNotDown()
	answered := make(chan struct{}, len(nodes))
	for _, node := range nodes {
		go func() { // not waited for: a folder on a network may hang whatever the context says
			_, _ = updateFoldersCall.Call(ctx, k.router, node, none{})
			answered <- struct{}{}
		}()
	}
	for range nodes {
		select {
		case <-answered:
		case <-ctx.Done():
			return
		}
	}
}
