package catalog

import (
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// The system base of a base is a second base that no request can name. The exported names here call it the annex. It holds the record of
// identities (cluster/marketing/identity) and the parked messages of sources. So these are replicated, backed up, expired and erased like any other
// data, and no statement about the base sees them. It is created with the first source or merge, and dropped with the base. Its schema
// only grows: the first source adds AnnexParked, and OpAddIdentities adds AnnexAlias and AnnexDetail.

// OpAddIdentities gives the command's base an annex with all attributes, unless it has one.
const OpAddIdentities Op = "add_identities"

// annexPrefix begins the name of an annex, which ends with the id of its base.
const annexPrefix = hiddenPrefix + "annex of "

// hiddenPrefix begins the names that no request can use. No name of a user's has a control character.
const hiddenPrefix = "\x01"

// IsHidden says whether a name is that of an annex, or of a base whose restore is not finished.
func IsHidden(name string) bool { return strings.HasPrefix(name, hiddenPrefix) }

// The attributes, the event type and the properties of an annex.
const (
	AnnexOwner   = schema.FirstAttrID     // TEXT: the contact that gets what a visitor sends now
	AnnexHeir    = schema.FirstAttrID + 1 // TEXT: the merge target, its first owner, who gets what it sent before it had one
	AnnexLinked  = schema.FirstAttrID + 2 // TIMESTAMP: the time of the message that named the owner
	AnnexPending = schema.FirstAttrID + 3 // TIMESTAMP: since when the merge may be unfinished
	AnnexSeen    = schema.FirstAttrID + 4 // TIMESTAMP: about when a visitor without an owner last sent something
	AnnexSource  = schema.FirstAttrID + 5 // INT: the id of the source to which it sent that
	AnnexFormer  = schema.FirstAttrID + 6 // TEXT: the owner before, who gets what it sent before AnnexLinked
	AnnexAlias   = schema.FirstAttrID + 7 // TEXT: the id that a row is about, if that is not the row's own
	AnnexDetail  = schema.FirstAttrID + 8 // TEXT: what else is known of a merge or a key

	AnnexParked schema.EventID = 1

	ParkedSource  = schema.FirstPropID     // INT: its id
	ParkedReason  = schema.FirstPropID + 1 // TEXT
	ParkedMessage = schema.FirstPropID + 2 // TEXT
	ParkedBytes   = schema.FirstPropID + 3 // INT: about how much memory it takes
)

// VisitorPrefix begins the id of a contact that is known only by the id of a device.
const VisitorPrefix = "anon:"

// IsVisitor says whether an id is that of a visitor.
func IsVisitor(id string) bool { return strings.HasPrefix(id, VisitorPrefix) }

// KeepParked is how long a parked message is kept.
const KeepParked = 7 * 24 * time.Hour

// IsAnnex says whether a name is that of an annex.
func IsAnnex(name string) bool { return strings.HasPrefix(name, annexPrefix) }

// AnnexOf returns the id of the base whose annex has a name, or 0.
func AnnexOf(name string) schema.BaseID {
	if !IsAnnex(name) {
		return 0
	}
	id, _ := strconv.ParseUint(name[len(annexPrefix):], 10, 32) // 0 after an error
	return schema.BaseID(id)
}

func annexName(base schema.BaseID) string { return annexPrefix + strconv.FormatUint(uint64(base), 10) }

// Annex returns the schema of a base's annex, or nil if the base never had a source or a merge.
func (c *Catalog) Annex(base schema.BaseID) *schema.Schema {
	annex, _ := c.Base(annexName(base))
	return annex
}

// HadSource says whether a base has a source, or once had one.
func (c *Catalog) HadSource(base schema.BaseID) bool {
	annex := c.Annex(base)
	return annex != nil && len(annex.Events) > 0
}

// AnnexSuffix follows the name of a base where operators see its annex.
const AnnexSuffix = " (sources)"

// ShownName returns what operators call a base. That of an annex names the base that it belongs to.
func (c *Catalog) ShownName(sch *schema.Schema) string {
	if IsAnnex(sch.Name) {
		if of := c.BaseByID(AnnexOf(sch.Name)); of != nil {
			return c.ShownName(of) + AnnexSuffix
		}
	}
	return strings.TrimPrefix(sch.Name, hiddenPrefix)
}

var (
	annexText    = schema.Type{Kind: schema.KindText}
	annexInstant = schema.Type{Kind: schema.KindTimestamp}
	annexInteger = schema.Type{Kind: schema.KindInt}
)

// nextAnnex stores the next version of a base's annex, or a new annex in the same groups, and returns it to be extended.
func (c *Catalog) nextAnnex(of *schema.Schema) *schema.Schema {
	name := annexName(of.Base)
	annex := c.st.Bases[name]
	if annex != nil {
		annex = annex.Clone()
		annex.Version++
	} else {
		annex = schema.New(c.st.NextBase, name, schema.BaseOptions{Mode: schema.Strict, Spread: of.Options.Spread, First: of.Options.First})
		annex.Attrs = []schema.Attribute{
			{ID: AnnexOwner, Name: "owner", Type: annexText}, {ID: AnnexHeir, Name: "heir", Type: annexText},
			{ID: AnnexLinked, Name: "linked", Type: annexInstant}, {ID: AnnexPending, Name: "pending", Type: annexInstant},
			{ID: AnnexSeen, Name: "seen", Type: annexInstant}, {ID: AnnexSource, Name: "source", Type: annexInteger},
			{ID: AnnexFormer, Name: "former", Type: annexText},
		}
		annex.NextAttr = AnnexFormer + 1
		annex.Options.Lineage.Ledger = of.Options.Lineage.SystemLedger
		c.st.NextBase++
	}
	c.addBase(annex)
	return annex
}

// addParked gives a base an annex with the type of parked messages, unless it has one.
func (c *Catalog) addParked(of *schema.Schema) {
	if annex := c.st.Bases[annexName(of.Base)]; annex != nil && len(annex.Events) > 0 {
		return
	}
	annex := c.nextAnnex(of)
	annex.Events = []schema.EventType{{ID: AnnexParked, Name: "parked", HasID: true, Keep: KeepParked, Props: []schema.Property{
		{ID: ParkedSource, Name: "source", Type: annexInteger}, {ID: ParkedReason, Name: "reason", Type: annexText},
		{ID: ParkedMessage, Name: "message", Type: annexText}, {ID: ParkedBytes, Name: "bytes", Type: annexInteger},
	}}}
	annex.NextEvent = AnnexParked + 1
	annex.NextProp = ParkedBytes + 1
}

// HasIdentities says whether an annex, which may be nil, has AnnexAlias and AnnexDetail.
func HasIdentities(annex *schema.Schema) bool { return annex != nil && annex.NextAttr > AnnexDetail }

func (c *Catalog) addIdentities(in *Command) (Result, error) {
	of := c.baseByID(in.Base)
	if of == nil {
		return Result{}, c.noBase(in.Name)
	}
	annex := c.st.Bases[annexName(of.Base)]
	if !HasIdentities(annex) {
		annex = c.nextAnnex(of)
		annex.Attrs = append(annex.Attrs,
			schema.Attribute{ID: AnnexAlias, Name: "alias", Type: annexText},
			schema.Attribute{ID: AnnexDetail, Name: "detail", Type: annexText})
		annex.NextAttr = AnnexDetail + 1
	}
	return Result{Schema: annex}, nil
}
