package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// MaxReadRows is the largest number of rows that an answer may have without being an export.
const MaxReadRows = 10_000

// Policy is what one caller may know of one version of a base. The zero value allows nothing.
type Policy struct {
	Roles    auth.Roles // with those that they include
	Mask     *Mask
	Minimum  int64 // the fewest contacts that a number may be about; 0 for a caller who may read
	MaxBytes int64 // see plan.Query
}

// Unrestricted is the policy of a caller who did not have to log in.
var Unrestricted = Policy{Roles: auth.All}

// Of returns a principal's policy. mask is MaskOf, or a cache of it.
func Of(who *auth.Principal, sch *schema.Schema, mask func(*schema.Schema) *Mask) Policy {
	p := Policy{Roles: who.On(sch.Base), MaxBytes: who.Limits.Memory}
	if !p.Roles.Has(auth.Personal) {
		p.Mask = mask(sch)
	}
	if !p.Roles.Has(auth.Read) {
		p.Minimum = who.Limits.Minimum
	}
	return p
}

// MayKnow says whether the caller may know that so many contacts match. Zero is withheld like every other number below the minimum.
func (p Policy) MayKnow(contacts int64) bool {
	return p.Roles.Has(auth.Count) && (p.Minimum == 0 || contacts >= p.Minimum)
}

// Segment returns a segment as the caller may see it: with its condition, or as a copy without.
func (p Policy) Segment(seg *schema.Segment) *schema.Segment {
	if p.showsCondition(seg) {
		return seg.AsWritten()
	}
	bare := *seg
	bare.Text, bare.Written = "", nil
	// A description often says the condition in words.
	if !seg.Static() {
		bare.Description = ""
	}
	bare.Parts = slices.Clone(seg.Parts)
	for i := range bare.Parts {
		bare.Parts[i].Text = ""
	}
	return &bare
}

func (p Policy) showsCondition(seg *schema.Segment) bool {
	// A static segment does not record what its condition used, so any mask hides that condition.
	hidden := p.Mask.Segment(seg.ID) || p.Mask != nil && seg.Static()
	return p.Roles&(auth.Count|auth.Define) != 0 && !hidden
}

// VersionID returns the version of a segment, or nothing if the caller could test guesses of a hidden condition against it.
func (p Policy) VersionID(seg *schema.Segment) string {
	if !seg.Static() && !p.showsCondition(seg) {
		return ""
	}
	return seg.VersionID()
}

// MaySeeVersion says whether the caller may see the condition of an earlier version of a segment in a schema.
func (p Policy) MaySeeVersion(version *schema.Segment, sch *schema.Schema) bool {
	if p.Roles.Has(auth.Personal) {
		return true
	}
	if version.Static() {
		return p.Mask == nil
	}
	// An attribute that has since been dropped, or has got another type and with it another id, may have been PERSONAL.
	mayBePersonal := func(id schema.AttrID) bool {
		a, exists := sch.AttrByID(id)
		return !exists || a.Personal
	}
	// So may a named value that has been dropped.
	mayBeHidden := func(id schema.SegmentID) bool {
		_, exists := sch.Definition(id)
		return !exists || p.Mask.Segment(id)
	}
	// So may the attribute of a history that has been dropped, or has got another type.
	mayBeOfHistory := func(id schema.PropID) bool {
		exists := slices.ContainsFunc(sch.Events, func(ev schema.EventType) bool {
			_, has := ev.PropByID(id)
			return has
		})
		return p.Mask.Property(id) || !exists && strings.Contains(fmt.Sprint(version.Text, version.Parts), schema.HistoryName(""))
	}
	return !slices.ContainsFunc(version.Attrs, mayBePersonal) && !slices.ContainsFunc(version.Props, mayBeOfHistory) && !slices.ContainsFunc(version.Uses, mayBeHidden)
}

// Schema returns a schema as the caller may see it. It is for showing: nothing may be bound or written under it.
func (p Policy) Schema(sch *schema.Schema) *schema.Schema {
	shown := sch
	if len(sch.Values) > 0 || sch.Options.Changes != (schema.Changes{}) {
		shown = sch.Clone()
		shown.Options.Changes.Secret = [2]uint64{}
	}
	for d := range sch.Definitions() {
		bare := p.Segment(d)
		// The names of tokens and users are for those who may see versions.
		if bare.Author != "" && !p.Roles.Has(auth.Define) {
			bare = new(*bare)
			bare.Author = ""
		}
		if bare != d {
			// The schema is shared, so it is copied before the first change.
			if shown == sch {
				shown = sch.Clone()
			}
			shown.PutDefinition(bare)
		}
	}
	for i, a := range bind.ValueAttributes(sch) {
		shown.Values[i].Type = a.Type
	}
	return p.withShownViews(shown)
}
