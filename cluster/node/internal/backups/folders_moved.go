package backups

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/internal/durable"
)

// A server cannot find a backup's folder that was moved or copied (folders.go), but such a folder can find the server. A node that has
// written one keeps a copy of the ledger in its own data folder, and the backup names that file. The first start reads it.

// originName is the file in a backup's folder that has its folderOrigin, until the first start is complete.
const originName = "origin.json"

// folderOrigin says where and when Backup has written a folder.
type folderOrigin struct {
	Path string    `json:"path"`
	Time time.Time `json:"time"`
	// Ledger is the absolute path of the writer's copy of the ledger.
	Ledger string `json:"ledger"`
}

// ledgerCopyPath returns the file with this node's copy of the ledger. Its name depends on the salt, so that a backup never applies the
// erasures of another database that has taken the place of the data folder.
func (k *Keeper) ledgerCopyPath() (string, error) {
	database := sha256.Sum256([]byte(k.cat.Backups().Salt))
	return filepath.Abs(filepath.Join(k.cfg.Dir, fmt.Sprintf("backup-erasures-%x", database[:8])))
}

// writeOrigin must come before the folder's marker.
func (k *Keeper) writeOrigin(dir string, at time.Time) error {
	if k.cfg.Dir == "" {
		return nil
	}
	ledger, err := k.ledgerCopyPath()
	if err != nil {
		return err
	}
	text, _ := json.Marshal(folderOrigin{Path: dir, Time: at, Ledger: ledger}) // it is plain data
	return durable.ReplaceFile(filepath.Join(dir, originName), text)
}

// updateLedgerCopy brings the copy up to date. If there is none, it makes one only if isNeeded. The caller holds k.folders.mu.
func (k *Keeper) updateLedgerCopy(isNeeded bool) error {
	path, err := k.ledgerCopyPath()
	if err != nil || k.cfg.Dir == "" {
		return err
	}
	ledger := k.cat.Backups().Ledger
	stored, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) && !isNeeded || err == nil && stored.Size() >= int64(len(ledger)) {
		return nil
	}
	return durable.ReplaceFile(path, ledger)
}

// erasuresAtOrigin returns the erasures that the writer of this folder knows, if that is within reach. If it is not, the folder must
// still start: it may be all that is left of the server.
func (rs *Restorer) erasuresAtOrigin() (backup.Ledger, error) {
	text, err := os.ReadFile(rs.path(originName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var origin folderOrigin
	if err == nil {
		err = json.Unmarshal(text, &origin)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", rs.path(originName), err)
	}
	// On another machine, an operator can put the writer's file into this folder.
	entries, err := os.ReadFile(rs.path(filepath.Base(origin.Ledger)))
	if errors.Is(err, fs.ErrNotExist) {
		entries, err = os.ReadFile(origin.Ledger)
	}
	if err == nil {
		return backup.Ledger(entries).For(&backup.Manifest{Summary: backup.Summary{Time: origin.Time}}), nil
	}
	if own, _ := filepath.Abs(rs.cfg.Dir); own != filepath.Clean(origin.Path) { // if the path is unknown, it may differ
		rs.cfg.Logger.Warn("this backup was moved or copied, and its server's erasures cannot be read; repeat those that came after the move",
			"backup", origin.Path, "made", origin.Time, "err", err)
	}
	return nil, nil
}
