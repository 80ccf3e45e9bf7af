package catalog

import (
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A copy is a tenant of its own, so its erasures and opt-outs are not in its original's part of the ledger. Yet it may go into service
// in the original's place. The original then gets a protection that points to the copy, and a restore of its backups reads both parts.
//
//   - A successor has taken the original's name. That is for good.
//   - A survivor has only outlived the original, and may as well be a test. That ends when the original is restored.

// CopyLink is what a SuccessorSubject or a SurvivorSubject says about the copy. The Name of the subject is its tenant.
type CopyLink struct {
	Base string `json:"base"` // its name at the time
	// Ledger and SystemLedger are its numbers in the ledger of erasures.
	Ledger       schema.BaseID `json:"ledger"`
	SystemLedger schema.BaseID `json:"system_ledger"`
}

// IsLink says whether a protection points to a copy.
func (p *Protection) IsLink() bool { return p.Kind == SuccessorSubject || p.Kind == SurvivorSubject }

func (c *Catalog) linkTo(kind SubjectKind, sch *schema.Schema) Protection {
	link := &CopyLink{Base: sch.Name, Ledger: sch.LedgerID(), SystemLedger: sch.Options.Lineage.SystemLedger}
	if system := c.st.Bases[annexName(sch.Base)]; system != nil {
		link.SystemLedger = system.LedgerID()
	}
	return Protection{Subject: Subject{Kind: kind, Name: string(c.tenant(sch))}, Copy: link}
}

func (c *Catalog) logLink(stamp int64, original TenantID, link Protection) {
	if c.logsProtections() && c.st.Cluster >= VersionOfSafeDefaults {
		c.logForTenant(stamp, original, link)
	}
}

// mayBeOptOut says whether a copy that lacks a protection may mail somebody who has refused.
func (p *Protection) mayBeOptOut() bool {
	return p.Kind == RefusalsSubject || p.Kind == GapSubject && p.Name != ""
}

// checkSuccession refuses a name to a copy with an open channel, if the original of that name has had choices which the copy lacks.
func (c *Catalog) checkSuccession(sch *schema.Schema, name string) error {
	lacksChoices := func(o schema.Original) bool {
		return slices.Contains(o.Names, name) && c.st.LastChoices[TenantID(o.Tenant)] > o.Known
	}
	open := slices.IndexFunc(sch.Channels, func(ch schema.Segment) bool { return ch.Text != schema.NobodyConsents })
	if open < 0 || !slices.ContainsFunc(sch.Originals, lacksChoices) {
		return nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "%q lacks the opt-outs and consents that %q has recorded since it was copied; nothing was renamed", sch.Name, name).
		WithHint("restore the backup once more, which keeps them; or close this copy's channels, as by ALTER CHANNEL %s CONSENT (FALSE), "+
			"rename it, and open them when it has the present opt-outs", phrase.Name(sch.Channels[open].Name))
}

// logSuccessions follows a base's getting its name.
func (c *Catalog) logSuccessions(stamp int64, sch *schema.Schema) {
	for _, o := range sch.Originals {
		if slices.Contains(o.Names, sch.Name) {
			c.logLink(stamp, TenantID(o.Tenant), c.linkTo(SuccessorSubject, sch))
		}
	}
}

// logSurvivors says that a base's copies outlive it, or with isBack that they no longer do.
func (c *Catalog) logSurvivors(stamp int64, original *schema.Schema, isBack bool) {
	for _, one := range c.copiesOf(original) {
		if one.Original.Names != nil {
			link := c.linkTo(SurvivorSubject, one.Base)
			link.Dropped = isBack
			c.logLink(stamp, c.tenant(original), link)
		}
	}
}

// logLinksOfRestored follows the publication of a base that replaces none.
func (c *Catalog) logLinksOfRestored(in *Command, sch *schema.Schema) {
	c.logSuccessions(in.stamp, sch)
	c.logSurvivors(in.stamp, sch, true)
	for _, tenant := range in.Restore.Succeeds {
		c.logLink(in.stamp, tenant, c.linkTo(SuccessorSubject, sch))
	}
	if n := len(sch.Originals); n > 0 && in.Restore.OutlivesOriginal {
		c.logLink(in.stamp, TenantID(sch.Originals[n-1].Tenant), c.linkTo(SurvivorSubject, sch))
	}
}
