package catalog

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// SnapshotOf implements replica.Divisible. The image has what is needed to repeat erasures, and no tokens or users.
func (c *Catalog) SnapshotOf(bases []uint32) (replica.Image, error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	part := c.emptyLike()
	part.st.Backups = Backups{Salt: c.st.Backups.Salt, Ledger: c.st.Backups.Ledger}
	part.st.Protections.Sequence = c.st.Protections.Sequence
	for _, base := range bases {
		part.addShare(c.shareOf(schema.BaseID(base)))
	}
	return part.Snapshot()
}

func (c *Catalog) emptyLike() *Catalog {
	empty := NewKnowing(c.newest)
	empty.st.Cluster = c.st.Cluster
	return empty
}

// share is all that the catalog has of one base, but for its stalls, which are found again.
type share struct {
	*baseState
	rows      map[schema.TableID]*tables.Table
	merges    map[string]Merge
	erasing   []string
	operation Operation
}

// shareOf returns nil if there is no such base.
func (c *Catalog) shareOf(base schema.BaseID) *share {
	if c.baseByID(base) == nil {
		return nil
	}
	states, _ := c.st.split()
	merges := maps.Clone(c.st.Merges)
	maps.DeleteFunc(merges, func(_ string, m Merge) bool { return m.Base != base })
	return &share{states[base], c.rows[base], merges, c.st.Erasing[base], c.st.Operations[base]}
}

// addShare takes nil too.
func (c *Catalog) addShare(s *share) {
	if s == nil {
		return
	}
	state := *s.baseState
	state.Loads = nil
	c.st.join(&state)
	c.addBase(s.Schema)
	c.rows[s.Base] = s.rows
	// The original may be in this catalog too, so a load may need another producer.
	for _, l := range slices.SortedFunc(maps.Values(s.Loads), func(a, b Load) int { return cmp.Compare(a.Producer, b.Producer) }) {
		l.Producer = c.freeProducer(l.Producer)
		c.remember(&l)
	}
	for source, m := range s.merges {
		setEntry(&c.st.Merges, source, m)
	}
	if len(s.erasing) > 0 {
		setEntry(&c.st.Erasing, s.Base, s.erasing)
	}
	c.noteOperation(&Command{Base: s.Base, Operation: &s.operation})
}

// Rebased returns a catalog with one base of this one, as a restore is to install it: under its new ids, and with its triggers and sources
// paused. The triggers are the caller's, who must translate their positions.
func (c *Catalog) Rebased(from *schema.Schema, r *Restoring) *Catalog {
	c.mu.RLock()
	defer c.mu.RUnlock()
	out := c.emptyLike()
	s := c.shareOf(from.Base)
	s.rebase(r.Base, r.hiddenName(), r.Options)
	s.rebaseSenders(from, r.Index)
	s.rebaseJournals(from)
	out.addShare(s)
	if annex := c.st.Bases[annexName(from.Base)]; annex != nil {
		options := schema.BaseOptions{Mode: annex.Options.Mode, TimeZone: annex.Options.TimeZone, Spread: r.Options.Spread, First: r.Options.First}
		options.Lineage.Ledger = r.Options.Lineage.SystemLedger
		system := c.shareOf(annex.Base)
		system.rebase(r.systemBase(), annexName(r.Base), options)
		out.addShare(system)
	}
	return out
}

// DropSourceKeys leaves the sources of a base without keys. It bypasses the log, so it is only for a result of Rebased.
func (c *Catalog) DropSourceKeys(base schema.BaseID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, s := range c.st.Sources[base] {
		c.st.Sources[base][i] = s.withKeysOf(&Source{})
	}
}

func (s *share) rebase(base schema.BaseID, name string, options schema.BaseOptions) {
	s.Base = base
	s.Schema = s.Schema.Clone()
	s.Schema.Base = base
	s.Schema.Name = name
	s.Schema.Options = options
	s.Schema.UndoConversions()
	s.Schema.Version++
}

// rebaseSenders replaces the triggers, campaigns and sources by copies for the new base.
func (s *share) rebaseSenders(from *schema.Schema, index uint64) {
	pause := func(paused *bool, reason *string) {
		*paused = true
		if *reason == PausedByFreeze {
			*reason = ""
		}
	}
	for i := 0; s.Triggers != nil && i < len(*s.Triggers); i++ {
		t := *(*s.Triggers)[i]
		t.KeyID = t.IDInKeys()
		t.KeyBase = cmp.Or(t.KeyBase, from.Base)
		t.ID = index | uint64(i)<<siblingShift
		t.Base = s.Base
		t.Outbox = slices.Clone(t.Outbox)
		t.Resend = false
		pause(&t.Paused, &t.Reason)
		(*s.Triggers)[i] = &t
	}
	s.Campaigns = slices.Clone(s.Campaigns)
	for i, old := range s.Campaigns {
		campaign := *old
		campaign.KeyBase = cmp.Or(old.KeyBase, from.Base)
		campaign.Base = s.Base
		campaign.Ledgers = nil // only those of triggers are restored
		s.Campaigns[i] = &campaign
	}
	for i, old := range s.Sources {
		source := *old
		source.Base = s.Base
		pause(&source.Paused, &source.Reason)
		s.Sources[i] = &source
	}
}

// rebaseJournals gives loads and merges the keys under which the new base looks for them.
func (s *share) rebaseJournals(from *schema.Schema) {
	loads := map[string]Load{}
	for _, l := range s.Loads {
		if l.hasBlocksInDoubt() && from.Options.Spread != s.Schema.Options.Spread {
			l.Resharded = true
		}
		l.Key = rebasedLoadKey(l.Key, from, s.Schema)
		l.Base = s.Base
		l.FirstProducer = cmp.Or(l.FirstProducer, l.Producer)
		loads[l.Key] = l
	}
	s.Loads = loads
	merges := map[string]Merge{}
	for source, m := range s.merges {
		m.Base = s.Base
		m.Target = rescoped(m.Target, from, s.Schema)
		merges[rescoped(source, from, s.Schema)] = m
	}
	s.merges = merges
}

// hasBlocksInDoubt says whether a load is a COPY, and only the groups know which rows of its last blocks they have.
func (l *Load) hasBlocksInDoubt() bool {
	return strings.HasPrefix(l.Key, fmt.Sprint(l.Base, "/")) && !l.Done && l.In < uint64(len(l.Hashes))
}

// NewestLoadInDoubt returns the highest producer among the loads of a base that can go on only under the same spread, or 0.
func (c *Catalog) NewestLoadInDoubt(base schema.BaseID) (producer uint64) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, l := range c.st.Loads {
		if l.Base == base && l.hasBlocksInDoubt() {
			producer = max(producer, l.Producer)
		}
	}
	return producer
}

func rebasedLoadKey(key string, from, to *schema.Schema) string {
	if hash, isBatch := strings.CutPrefix(key, BatchPrefix); isBatch {
		return BatchPrefix + rescoped(hash, from, to)
	}
	if rest, isSend := strings.CutPrefix(key, fmt.Sprint(SendPrefix, from.Base)); isSend {
		return fmt.Sprint(SendPrefix, to.Base, rest)
	}
	if strings.HasPrefix(key, notePrefix) {
		note, _, _ := strings.Cut(key, noteInfix)
		return fmt.Sprint(note, noteInfix, to.Base)
	}
	return fmt.Sprint(to.Base, "/", strings.TrimPrefix(key, fmt.Sprint(from.Base, "/")))
}

// rescoped converts the hexadecimal digits of a schema.Schema.Scoped hash.
func rescoped(digits string, from, to *schema.Schema) string {
	var hash [16]byte
	decoded, _ := hex.DecodeString(digits) // a node has made them
	copy(hash[:], decoded)
	return fmt.Sprintf("%x", to.Scoped(from.Scoped(hash)))
}
