package catalog

import (
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// The system base of a base is a second base that no request can name. The exported names here call it the annex. It holds what sources
// keep about contacts: the aliases of visitors, and parked messages. So these are replicated, backed up, expired and erased like any other
// data, and no statement about the base sees them. It is created with the first source and dropped with the base. Its schema never changes.

// annexPrefix begins the name of an annex, which ends with the id of its base. No name of a user's has a control character.
const annexPrefix = "\x01annex of "

// The attributes, the event type and the properties of an annex.
const (
	AnnexOwner   = schema.FirstAttrID     // TEXT: the contact that gets what a visitor sends now
	AnnexHeir    = schema.FirstAttrID + 1 // TEXT: the merge target, its first owner, who gets what it sent before it had one
	AnnexLinked  = schema.FirstAttrID + 2 // TIMESTAMP: the time of the message that named the owner
	AnnexPending = schema.FirstAttrID + 3 // TIMESTAMP: since when the merge may be unfinished
	AnnexSeen    = schema.FirstAttrID + 4 // TIMESTAMP: about when a visitor without an owner last sent something
	AnnexSource  = schema.FirstAttrID + 5 // INT: the id of the source to which it sent that
	AnnexFormer  = schema.FirstAttrID + 6 // TEXT: the owner before, who gets what it sent before AnnexLinked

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

// Annex returns the schema of a base's annex, or nil if the base never had a source.
func (c *Catalog) Annex(base schema.BaseID) *schema.Schema {
	annex, _ := c.Base(annexName(base))
	return annex
}

// AnnexSuffix follows the name of a base where operators see its annex.
const AnnexSuffix = " (sources)"

// ShownName returns what operators call a base. That of an annex names the base that it belongs to.
func (c *Catalog) ShownName(sch *schema.Schema) string {
	if IsAnnex(sch.Name) {
		if of := c.BaseByID(AnnexOf(sch.Name)); of != nil {
			return of.Name + AnnexSuffix
		}
	}
	return sch.Name
}

// addAnnex gives a base its annex, in the same groups, unless it has one.
func (c *Catalog) addAnnex(of *schema.Schema) {
	name := annexName(of.Base)
	if c.st.Bases[name] != nil {
		return
	}
	text, instant, integer := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindTimestamp}, schema.Type{Kind: schema.KindInt}
	annex := schema.New(c.st.NextBase, name, schema.BaseOptions{Mode: schema.Strict, Spread: of.Options.Spread, First: of.Options.First})
	annex.Attrs = []schema.Attribute{
		{ID: AnnexOwner, Name: "owner", Type: text}, {ID: AnnexHeir, Name: "heir", Type: text},
		{ID: AnnexLinked, Name: "linked", Type: instant}, {ID: AnnexPending, Name: "pending", Type: instant},
		{ID: AnnexSeen, Name: "seen", Type: instant}, {ID: AnnexSource, Name: "source", Type: integer},
		{ID: AnnexFormer, Name: "former", Type: text},
	}
	annex.Events = []schema.EventType{{ID: AnnexParked, Name: "parked", HasID: true, Keep: KeepParked, Props: []schema.Property{
		{ID: ParkedSource, Name: "source", Type: integer}, {ID: ParkedReason, Name: "reason", Type: text}, {ID: ParkedMessage, Name: "message", Type: text},
		{ID: ParkedBytes, Name: "bytes", Type: integer},
	}}}
	annex.NextAttr, annex.NextEvent, annex.NextProp = AnnexFormer+1, AnnexParked+1, ParkedBytes+1
	c.st.NextBase++
	c.st.Bases[name] = annex
}
