package catalog

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// TenantID identifies a base through renames, rollbacks and moves to other clusters. It is drawn when a base is created or copied.
type TenantID string

// firstDrawnLedgerID is above the ids of all bases. An entry of the ledger of erasures has room for twice as much.
const firstDrawnLedgerID = 1 << 28

// NewTenant draws an id, and returns it with the numbers that stand for it in the ledger of erasures. random must not fail.
func (c *Catalog) NewTenant(random io.Reader) (TenantID, schema.Lineage) {
	for {
		var id [16]byte
		_, _ = io.ReadFull(random, id[:])
		number := schema.BaseID(firstDrawnLedgerID + binary.BigEndian.Uint32(id[:])%firstDrawnLedgerID&^1)
		if c.Successor(number) == nil {
			return TenantID(hex.EncodeToString(id[:])), schema.Lineage{Ledger: number, SystemLedger: number + 1}
		}
	}
}

// Tenant returns the id of a base. One from before versionOfProtections has an id that is unique only in its database.
func (c *Catalog) Tenant(sch *schema.Schema) TenantID {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.tenant(sch)
}

func (c *Catalog) tenant(sch *schema.Schema) TenantID {
	if id := c.st.Tenants[sch.Base]; id != "" {
		return id
	}
	return TenantID(fmt.Sprintf("%d-%d", sch.LedgerID(), c.st.Created[sch.Base]))
}

// IsRandom says whether the id is unique among all databases.
func (id TenantID) IsRandom() bool { return !strings.Contains(string(id), "-") }

// BaseOfTenant returns the base that a tenant has now, or nil.
func (c *Catalog) BaseOfTenant(id TenantID) *schema.Schema {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, sch := range c.st.Bases {
		if !IsHidden(sch.Name) && c.tenant(sch) == id {
			return sch
		}
	}
	return nil
}

// Copy is a base that was restored from a backup of another tenant.
type Copy struct {
	Base     *schema.Schema
	Original schema.Original
}

// CopiesOf returns the copies of a base's tenant, in the order of their ids.
func (c *Catalog) CopiesOf(sch *schema.Schema) []Copy {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.copiesOf(sch)
}

func (c *Catalog) copiesOf(sch *schema.Schema) (copies []Copy) {
	tenant := string(c.tenant(sch))
	for _, other := range c.st.Bases {
		for _, o := range other.Originals {
			if o.Tenant == tenant && !IsHidden(other.Name) {
				copies = append(copies, Copy{other, o})
			}
		}
	}
	slices.SortFunc(copies, func(a, b Copy) int { return cmp.Compare(a.Base.Base, b.Base.Base) })
	return copies
}

// KeyScope says which tenant's id is in the idempotency keys of the transitions that were recorded from an instant on.
type KeyScope struct {
	Tenant TenantID `json:"tenant"`
	Since  int64    `json:"since,omitempty"` // ms
}

// TenantInKeys returns the id in the key of a transition that was recorded at an instant. It is empty for keys of the older form.
func (t *Trigger) TenantInKeys(at int64) TenantID {
	for _, scope := range slices.Backward(t.KeyScopes) {
		if scope.Since == 0 || at >= scope.Since {
			return scope.Tenant
		}
	}
	return ""
}

// PredatesMailLife says that a trigger was created before version 12, with which tenants came into the keys.
func (t *Trigger) PredatesMailLife() bool { return t.TenantInKeys(0) == "" }

// campaignKeys is what the keys of a campaign's mails have beside its name: a tenant, or else the number of a base.
type campaignKeys struct {
	tenant TenantID
	base   schema.BaseID
}

// keysOfCampaign returns those that a campaign has after a change. old is nil for a new one.
func (c *Catalog) keysOfCampaign(s *schema.Schema, old *Campaign, ch *CampaignChange) campaignKeys {
	if old == nil {
		// An older base keeps the older form, since a rollback may have lost a campaign of this name whose keys the receiver knows.
		return campaignKeys{c.st.Tenants[s.Base], s.Options.Lineage.Ledger}
	}
	isFirstSend := old.State == CampaignDraft && len(ch.Triggers) > 0
	if isFirstSend && old.KeyTenant == "" && c.st.Cluster >= versionOfProtections && c.hasSentUnderKeysOf(old) {
		return campaignKeys{c.tenant(s), old.KeyBase}
	}
	return campaignKeys{old.KeyTenant, old.KeyBase}
}

// hasSentUnderKeysOf says whether another base has used the keys of a draft. Those of the older form repeat in copies and moved bases.
func (c *Catalog) hasSentUnderKeysOf(draft *Campaign) bool {
	hasUsed := func(other *Campaign) bool {
		hasSameKeys := other.Name == draft.Name && other.KeyTenant == "" && cmp.Or(other.KeyBase, other.Base) == cmp.Or(draft.KeyBase, draft.Base)
		return hasSameKeys && other.State != CampaignDraft
	}
	for _, all := range c.st.Campaigns {
		if slices.ContainsFunc(all, hasUsed) {
			return true
		}
	}
	return false
}

// SetTenant gives a base an id. It bypasses the log, so it is only for a result of Rebased.
func (c *Catalog) SetTenant(base schema.BaseID, id TenantID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	setEntry(&c.st.Tenants, base, id)
}

// RenewKeys puts a base's id into the keys of its drafts, and of the transitions from an instant on. What was under way before is the
// same mail as in the original, and keeps its key. It bypasses the log, so it is only for a result of Rebased.
func (c *Catalog) RenewKeys(base schema.BaseID, since int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	id := c.st.Tenants[base]
	for _, t := range c.st.Triggers[base] {
		if t.Campaign == nil {
			t.KeyScopes = append(slices.Clone(t.KeyScopes), KeyScope{id, since})
		}
	}
	for _, one := range c.st.Campaigns[base] {
		if one.State == CampaignDraft {
			one.KeyTenant = id
		}
	}
}
