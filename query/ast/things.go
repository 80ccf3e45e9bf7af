package ast

// CreateObject is CREATE OBJECT name (field type, …): a type of things that contacts have, each with an id.
type CreateObject struct {
	Name   Ident
	Fields []Field `ast:"optional"`

	IfNotExists bool

	Options []Option `ast:"optional"` // EventOptions
}

// CreateLookup is CREATE LOOKUP name (field type, …) KEY key: rows that an event's property of the name Key
// points to. CREATE [OR REPLACE] LOOKUP name KEY key AS AFFINITY … has no Fields, and is filled with the partners of each value.
type CreateLookup struct {
	Name   Ident
	Fields []Field `ast:"optional"`
	Key    Ident

	IfNotExists bool

	Replace  bool
	Affinity *Affinity `ast:"optional"`

	Options []Option `ast:"optional"` // LookupOptions
}

// CreateList is CREATE [OR REPLACE] LIST name (value, …) | FROM 'file'.
type CreateList struct {
	Name    Ident
	Replace bool
	Values  []Expr   `ast:"optional"` // text or number literals, a number perhaps under a minus, or parameters; may be empty but not nil: ()
	File    *Literal `ast:"optional"` // nil: Values

	// Of one of a file, as COPY has them. Map has one element at most: (value = code).
	// One of Values has only Options, which are DefinitionOptions then.
	Map       []Assign `ast:"optional"`
	Options   []Option `ast:"optional"`
	SkipBad   bool
	RejectsTo *Literal `ast:"optional"`

	IfNotExists bool
}

// AlterLookup is ALTER LOOKUP name ADD (column type, …).
type AlterLookup struct {
	Name Ident
	Add  []Field
}

// AlterList is ALTER LIST name ADD|REMOVE value, ….
type AlterList struct {
	Name   Ident
	Add    bool // else REMOVE
	Values []Expr
}

// UpsertObject is UPSERT OBJECT name id FOR contact (field = x, …).
type UpsertObject struct {
	Object  Ident
	ID      Expr // as Contact a text literal or a parameter
	Contact Expr
	Set     []Assign `ast:"optional"`
}

// DeleteObject is DELETE OBJECT name id FOR contact.
type DeleteObject struct {
	Object  Ident
	ID      Expr
	Contact Expr
}

// UpsertLookup is UPSERT LOOKUP name key (field = x, …).
type UpsertLookup struct {
	Lookup Ident
	Key    Expr
	Set    []Assign `ast:"optional"`
}

// DeleteLookup is DELETE LOOKUP name key.
type DeleteLookup struct {
	Lookup Ident
	Key    Expr
}

// WaterfallPart is name: condition, or as the last one a name alone, which takes the rest.
type WaterfallPart struct {
	Name  Ident
	Where Expr `ast:"optional"` // nil: the rest
}

// CreateWaterfall is CREATE [OR REPLACE] WATERFALL name AS part: condition, …: the first part whose condition is
// true has the contact.
type CreateWaterfall struct {
	Name    Ident
	Replace bool
	Parts   []WaterfallPart
	Options []Option `ast:"optional"` // SegmentOptions, in lower case

	IfNotExists bool
}

// WaterfallFn is the function whose one argument is the name of a waterfall, and whose value is the contact's part.
const WaterfallFn = "waterfall"

// Waterfall returns w of waterfall(w).
func (x *Call) Waterfall() (Ident, bool) {
	if x.Fn.Name == WaterfallFn && len(x.Args) == 1 {
		if n, ok := x.Args[0].(*Name); ok && len(n.Parts) == 1 {
			return n.Parts[0], true
		}
	}
	return Ident{}, false
}

// Overlap is OVERLAP a, b, … [AS OF x]: how many contacts are in exactly which of up to 16 segments.
type Overlap struct {
	Names []SegmentName
	AsOf  Expr `ast:"optional"`
}

// Watch is WATCH SEGMENT name, … [FROM 'position' | FROM START] [WITH (fields = (item, …))], or one of two forms that name no segment:
// WATCH SEGMENTS, and WATCH CHANGES OF table, ….
type Watch struct {
	Segment SegmentName   `ast:"optional"`
	Others  []SegmentName `ast:"optional"` // after the first
	Start   bool
	From    *Literal `ast:"optional"`
	Fields  []Name   `ast:"optional"`
	At      Span
	Items   []Item `ast:"optional"` // the fields instead of Fields, if one of them is more than a name

	All    bool    // WATCH SEGMENTS
	Tables []Ident `ast:"optional"` // of WATCH CHANGES
}

// Segments returns the segments that the statement names.
func (w *Watch) Segments() []SegmentName {
	if w.All || len(w.Tables) > 0 {
		return nil
	}
	return append([]SegmentName{w.Segment}, w.Others...)
}

func (*CreateObject) stmt()    {}
func (*CreateLookup) stmt()    {}
func (*CreateList) stmt()      {}
func (*AlterList) stmt()       {}
func (*AlterLookup) stmt()     {}
func (*UpsertObject) stmt()    {}
func (*DeleteObject) stmt()    {}
func (*UpsertLookup) stmt()    {}
func (*DeleteLookup) stmt()    {}
func (*CreateWaterfall) stmt() {}
func (*Overlap) stmt()         {}
func (*Watch) stmt()           {}
func (*ExplainContact) stmt()  {}
