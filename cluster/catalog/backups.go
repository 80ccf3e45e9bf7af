package catalog

import (
	"cmp"
	"slices"
)

// OpAddToBackups adds stores and erasures to what is known of backups. The first salt stays.
const OpAddToBackups Op = "add_to_backups"

// maxBackupStores is how many stores are remembered: those that were used last.
const maxBackupStores = 16

// Backups is what a database needs to keep erased contacts out of what is restored.
type Backups struct {
	Salt   string        `json:"salt,omitempty"`
	Stores []BackupStore `json:"stores,omitempty"`
	Ledger []byte        `json:"ledger,omitempty"` // a backup.Ledger; appended to, never changed
}

// BackupStore is a store, and a node that has written to it: others may lack the folder or the keys.
type BackupStore struct {
	Node     string `json:"node"`
	Location string `json:"location"`
}

// Backups returns what is known of backups. Its slices must not be changed.
func (c *Catalog) Backups() Backups {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Backups
}

func (b *Backups) add(more Backups) {
	b.Salt, b.Ledger = cmp.Or(b.Salt, more.Salt), append(b.Ledger, more.Ledger...)
	stores := slices.DeleteFunc(slices.Clone(b.Stores), func(s BackupStore) bool { return slices.Contains(more.Stores, s) })
	stores = append(stores, more.Stores...)
	b.Stores = stores[max(0, len(stores)-maxBackupStores):]
}
