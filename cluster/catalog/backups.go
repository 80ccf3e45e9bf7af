package catalog

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/internal/branch"
	"github.com/musterdb/muster/storage/schema"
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
	// Run is the head of the database's history, and Runs are those before it. A command may have both, and adds them.
	Runs branch.History `json:"runs,omitempty"`
	Run  branch.Run     `json:"run,omitzero"`
}

// History returns all runs.
func (b Backups) History() branch.History {
	if b.Run.ID == "" {
		return b.Runs
	}
	return append(slices.Clip(b.Runs), b.Run)
}

// count notes in the present run how much the stores get.
func (b *Backups) count(entries, backups int) {
	if b.Run.ID != "" {
		b.Run.Entries += int64(entries)
		b.Run.Backups += int64(backups)
	}
}

// BackupStore is a store, and a node that has written to it: others may lack the folder or the keys.
type BackupStore struct {
	Node     string `json:"node"`
	Location string `json:"location"`
	StoreState
}

func (s BackupStore) same(other BackupStore) bool {
	return s.Node == other.Node && s.Location == other.Location
}

// Backups returns what is known of backups. Its slices must not be changed.
func (c *Catalog) Backups() Backups {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Backups
}

// HasRoomFor says whether a store can be remembered without forgetting another.
func (b *Backups) HasRoomFor(store BackupStore) bool {
	return len(b.Stores) < maxBackupStores || slices.ContainsFunc(b.Stores, store.same)
}

func (b *Backups) add(more Backups) {
	b.Salt, b.Ledger = cmp.Or(b.Salt, more.Salt), append(b.Ledger, more.Ledger...)
	if added := more.History(); len(added) > 0 {
		all := b.History().Join(added)
		b.Runs = all[:len(all)-1]
		b.Run = all.Head()
	}
	b.count(min(len(more.Ledger), 1), len(more.Stores))
	stores := slices.Clone(b.Stores)
	for _, s := range more.Stores {
		if i := slices.IndexFunc(stores, s.same); i >= 0 {
			s = stores[i]
			stores = slices.Delete(stores, i, i+1)
		}
		stores = append(stores, s)
	}
	b.Stores = stores[max(0, len(stores)-maxBackupStores):]
}

// OpChangeStore notes what has become of a store of backups, or forgets it.
const OpChangeStore Op = "change_store"

// StoreState is what is known of the content of a store.
type StoreState struct {
	// Has is how many bytes of the ledger the store is known to have, and Needs how many it was last refused, for the reason Problem.
	Has     int        `json:"has,omitempty"`
	Needs   int        `json:"needs,omitempty"`
	Problem string     `json:"problem,omitempty"`
	Last    BackupMade `json:"last,omitzero"`
	// Protected is the Sequence up to which it has the protections. Unprotected says why it has failed to get later ones.
	Protected   int64  `json:"protected,omitempty"`
	Unprotected string `json:"unprotected,omitempty"`
}

// BackupMade describes a backup that succeeded.
type BackupMade struct {
	Time   int64 `json:"time"` // ms since 1970
	Millis int64 `json:"millis"`
	Bytes  int64 `json:"bytes"`
	Added  int64 `json:"added"`
}

// Lacks says whether erasures have failed to reach the store.
func (s StoreState) Lacks() bool { return s.Has < s.Needs }

// With returns the state after some news. News of the ledger may come in any order.
func (s StoreState) With(news StoreState) StoreState {
	if news.Needs >= s.Needs && news.Problem != "" {
		s.Needs, s.Problem = news.Needs, news.Problem
	}
	if s.Has = max(s.Has, news.Has); !s.Lacks() {
		s.Needs, s.Problem = 0, ""
	}
	if news.Protected > s.Protected || news.Protected == s.Protected && news.Unprotected != "" {
		s.Protected = news.Protected
		s.Unprotected = news.Unprotected
	}
	s.Last = cmp.Or(news.Last, s.Last)
	return s
}

// StoreChange has news of a store in its StoreState.
type StoreChange struct {
	BackupStore
	Forget bool `json:"forget,omitempty"`
}

func (b *Backups) change(ch *StoreChange) {
	if ch == nil {
		return
	}
	i := slices.IndexFunc(b.Stores, ch.same)
	if i < 0 {
		return
	}
	if b.Stores = slices.Clone(b.Stores); ch.Forget {
		b.Stores = slices.Delete(b.Stores, i, i+1)
	} else {
		b.Stores[i].StoreState = b.Stores[i].With(ch.StoreState)
	}
}

// KeepOnly drops all bases but one, and all that is known of backups: what is left is another database. It is for a catalog that no
// group applies commands to.
func (c *Catalog) KeepOnly(name string) (*schema.Schema, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := c.st.Bases[name]
	if kept == nil {
		return nil, c.noBase(name)
	}
	for _, other := range c.st.Bases {
		if other != kept && !IsAnnex(other.Name) { // an annex goes with its base
			c.forgetBase(other)
		}
	}
	c.st.Restoring = nil
	c.st.Backups = Backups{}
	c.st.Protections.Pending = nil
	c.st.Unpurged = nil // nothing of the others reaches its disk
	return kept, nil
}
