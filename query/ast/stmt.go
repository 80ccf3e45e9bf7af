package ast

import (
	"slices"
	"strings"
)

// Stmt is one statement. Each has a row in the table of statements.go.
type Stmt interface{ stmt() }

// Count is COUNT condition [AS OF instant]; Where is nil for COUNT alone, which counts all contacts.
type Count struct {
	Where Expr `ast:"optional"`
	AsOf  Expr `ast:"optional"`
}

// Item is one column of a select list. Star is SELECT *.
type Item struct {
	X     Expr   `ast:"optional"`
	Alias *Ident `ast:"optional"`
	Star  bool
	Of    *Ident `ast:"optional"` // the table before the star: t.*
	At    Span

	OfSchema *Ident `ast:"optional"` // before Of
	OfBase   *Ident `ast:"optional"` // before OfSchema
}

// StarTable returns the parts of the name before the star, if there is one.
func (i Item) StarTable() (parts []Ident) {
	for _, part := range []*Ident{i.OfBase, i.OfSchema, i.Of} {
		if part != nil {
			parts = append(parts, *part)
		}
	}
	return parts
}

// OrderItem is one term of ORDER BY: an expression, an alias or a 1-based column number.
type OrderItem struct {
	X          Expr
	Desc       bool
	NullsFirst bool
	NullsAt    Span // of the word NULLS; empty if it is not written
}

// Select is SELECT items FROM source [WHERE] [GROUP BY] [HAVING] [ORDER BY] [LIMIT] [AS OF].
//
// A FROM that is one name, with an alias or without, is in From and As. Any other is in Source. Without FROM all three are zero.
// With Compound, only With, Order, Limit, Offset and AsOf may be set beside it. Only the outermost SELECT has AsOf.
type Select struct {
	Items  []Item      `ast:"optional"`
	From   Ident       `ast:"optional"` // contacts, an event type, or a name of WITH
	As     *Ident      `ast:"optional"` // what the row is called; of events, From then means those of its contact
	Where  Expr        `ast:"optional"`
	Group  []Expr      `ast:"optional"` // each an expression, an alias of the list or a 1-based column number
	Having Expr        `ast:"optional"`
	Order  []OrderItem `ast:"optional"`
	Limit  *Literal    `ast:"optional"`
	AsOf   Expr        `ast:"optional"`

	Distinct bool
	Qualify  Expr     `ast:"optional"` // of the groups that HAVING leaves, with their window functions
	Offset   *Literal `ast:"optional"`

	With       []NamedSelect `ast:"optional"`
	DistinctOn []Expr        `ast:"optional"` // Distinct is false then
	Source     *Source       `ast:"optional"`
	Compound   *Compound     `ast:"optional"`
}

// Update is UPDATE contacts SET assignments WHERE condition. WHERE must be there, if only as WHERE TRUE,
// which the binder says.
type Update struct {
	Base  *Ident `ast:"optional"` // of base.public.table
	Table Ident
	Set   []Assign
	Where Expr   `ast:"optional"`
	As    *Ident `ast:"optional"` // the alias of the table

	From      *Source    `ast:"optional"` // the tables that are joined to it
	Returning *Returning `ast:"optional"`
}

// DeleteEvents is DELETE FROM event WHERE condition over the event.
type DeleteEvents struct {
	Base  *Ident `ast:"optional"` // of base.public.table
	From  Ident
	Where Expr   `ast:"optional"`
	As    *Ident `ast:"optional"` // the alias of the table

	Using     *Source    `ast:"optional"` // the tables that are joined to it
	Returning *Returning `ast:"optional"`
	DryRun    bool       // only for the table of choices
	Silent    bool       // triggers = false; only for that table too
}

// SegmentKind says how a segment holds its members.
type SegmentKind uint8

// The kinds of segments.
const (
	SegmentPlain  SegmentKind = iota // a stored condition, evaluated when asked
	SegmentStatic                    // a stored list of contacts
	SegmentLive                      // kept up to date; not in this version
)

var segmentText = [...]string{"", "STATIC", "LIVE"}

// String returns the kind as it is written; nothing for a plain segment.
func (k SegmentKind) String() string { return segmentText[k] }

// CreateSegment is CREATE [OR REPLACE] [STATIC | LIVE] SEGMENT name AS condition, or for a static one FROM
// 'file' or ('id', …). Exactly one of Where, File and IDs is set; IDs may be empty but not nil: ().
type CreateSegment struct {
	Name    Ident
	Replace bool
	Kind    SegmentKind
	Where   Expr     `ast:"optional"`
	File    *Literal `ast:"optional"`
	IDs     []Expr   `ast:"optional"` // text literals or parameters
	Refresh *Literal `ast:"optional"` // of a live segment: REFRESH EVERY; nil without

	// Of one of a file, as COPY has them. Map has one element at most: (email = "E-Mail") finds the contacts by email.
	// Any other has only Options, which are SegmentOptions then.
	Map       []Assign `ast:"optional"`
	Options   []Option `ast:"optional"`
	SkipBad   bool
	RejectsTo *Literal `ast:"optional"`

	IfNotExists bool
}

// AlterSegment is ALTER SEGMENT name ADD | REMOVE 'id', … [WITH (options)].
type AlterSegment struct {
	Name    Ident
	Add     bool // else REMOVE
	IDs     []Expr
	Options []Option `ast:"optional"` // DefinitionOptions
}

// Explain is EXPLAIN [ANALYZE] statement. The statement is a COUNT or SELECT; others are the binder's error.
type Explain struct {
	Mode ExplainMode
	Stmt Stmt
	At   Span // of EXPLAIN
}

// ExplainMode says what EXPLAIN shows.
type ExplainMode uint8

// The modes of EXPLAIN.
const (
	ExplainPlan    ExplainMode = iota // the plan
	ExplainAnalyze                    // the plan with what running it took
	ExplainEnglish                    // a sentence
	ExplainJSON                       // the syntax tree: FORMAT JSON
)

// ExplainContact is EXPLAIN CONTACT id (WHERE condition | IN SEGMENT …) [AS OF x]; the second form has an
// *InSegment as its condition.
type ExplainContact struct {
	ID    Expr // a text literal or a parameter
	Where Expr
	AsOf  Expr `ast:"optional"`
	At    Span // of EXPLAIN
}

// DescribeKind is what DESCRIBE was told that a name is.
type DescribeKind uint8

// The kinds of DESCRIBE. DescribeAny is a bare name: contacts, or whatever has that name; an error if two do.
const (
	DescribeAny DescribeKind = iota
	DescribeBase
	DescribeAttribute
	DescribeEvent
	DescribeSegment
	DescribeObject
	DescribeLookup
	DescribeList
	DescribeWaterfall
	DescribeView
)

var describeText = [...]string{"", "BASE", "ATTRIBUTE", "EVENT", "SEGMENT", "OBJECT", "LOOKUP", "LIST", "WATERFALL", "VIEW"}

// String returns the kind as it is written; nothing for a bare name.
func (k DescribeKind) String() string { return describeText[k] }

// Describe is DESCRIBE [BASE | ATTRIBUTE | EVENT | SEGMENT] name; event.property names a property.
type Describe struct {
	Kind DescribeKind
	Name Name `ast:"optional"`
}

// ShowContact is SHOW CONTACT 'id' [LIMIT n]: attributes and timeline.
type ShowContact struct {
	ID    Expr     // a text literal or a parameter
	Limit *Literal `ast:"optional"`
}

// ShowSegmentsOf is SHOW SEGMENTS OF CONTACT 'id' or OF CONTACTS 'id', … [REFRESH EVERY duration].
type ShowSegmentsOf struct {
	ID      Expr     `ast:"optional"` // nil with CONTACTS
	IDs     []Expr   `ast:"optional"` // nil with CONTACT
	Refresh *Literal `ast:"optional"` // nil without
}

// Kill is KILL n: ends the statement that SHOW QUERIES lists under that number.
type Kill struct{ Query *Literal }

// CreateBase is CREATE BASE name [WITH (key = value, …)].
type CreateBase struct {
	Name    Ident
	Options []Option `ast:"optional"`

	IfNotExists bool
}

// AlterBase is ALTER BASE name WITH (key = value, …).
type AlterBase struct {
	Name    Ident
	Options []Option
}

// Sets says whether the statement names an option.
func (s *AlterBase) Sets(option string) bool {
	return slices.ContainsFunc(s.Options, func(o Option) bool { return strings.EqualFold(o.Key.Name, option) })
}

// Option is key = value of a WITH list.
type Option struct {
	Key   Ident
	Value string // the text, number or word as written, unquoted
	At    Span

	// One of these may stand in the place of Value.
	Param Expr        `ast:"optional"`
	List  *OptionList `ast:"optional"`
	X     Expr        `ast:"optional"` // of replace_since and replace_before
}

// Use is USE name: the shell's and the query tool's base from then on.
type Use struct{ Base Ident }

// CreateAttribute is CREATE ATTRIBUTE name type [PERSONAL].
type CreateAttribute struct {
	Name     Ident
	Type     TypeName
	Personal bool

	IfNotExists bool

	Options []Option `ast:"optional"` // AttributeOptions
}

// Field is name type in the brackets of CREATE EVENT.
type Field struct {
	Name Ident
	Type TypeName
}

// CreateEvent is CREATE EVENT name (fields) [ID property] [KEEP duration].
type CreateEvent struct {
	Name   Ident
	Fields []Field  `ast:"optional"`
	ID     *Ident   `ast:"optional"`
	Keep   *Literal `ast:"optional"`

	IfNotExists bool

	Options []Option `ast:"optional"` // EventOptions
}

// AlterAttribute is ALTER ATTRIBUTE name TYPE type [ON ERROR NULL].
type AlterAttribute struct {
	Name   Ident
	Type   TypeName
	ToNull bool // values that do not fit are lost
}

// AlterEvent is ALTER EVENT name ADD (fields) | DROP property | property TYPE type [ON ERROR NULL] | ID property |
// DROP ID property | KEEP duration [WITH (options)].
type AlterEvent struct {
	Object bool // ALTER OBJECT
	Name   Ident
	Add    []Field `ast:"optional"`
	Drop   *Ident  `ast:"optional"`
	Retype *Field  `ast:"optional"`
	ToNull bool    // values that do not fit are lost
	ID     *Ident  `ast:"optional"`
	DropID *Ident  `ast:"optional"` // the property that is the ID no longer, or event_id

	Keep    *Literal `ast:"optional"`
	Options []Option `ast:"optional"` // DefinitionOptions, only with Keep
}

// ObjectKind is what DROP and RENAME name.
type ObjectKind uint8

// The kinds of things with names.
const (
	KindBase ObjectKind = iota
	KindAttribute
	KindEvent
	KindSegment
	KindObject
	KindLookup
	KindList
	KindWaterfall
)

var objectText = [...]string{"BASE", "ATTRIBUTE", "EVENT", "SEGMENT", "OBJECT", "LOOKUP", "LIST", "WATERFALL"}

// String returns the kind as it is written.
func (k ObjectKind) String() string { return objectText[k] }

// Drop is DROP BASE|ATTRIBUTE|EVENT|SEGMENT [IF EXISTS] name.
type Drop struct {
	Kind ObjectKind
	Name Ident

	IfExists bool
	Now      bool // of a base: it is erased from all disks and backups
}

// Rename is RENAME BASE|ATTRIBUTE|EVENT|SEGMENT name TO name, or ALTER EVENT|OBJECT|LOOKUP name RENAME column TO name.
type Rename struct {
	Column   *Ident `ast:"optional"` // the property or the column of Name that is renamed
	Kind     ObjectKind
	Name, To Ident
}

// Assign is name = expression.
type Assign struct {
	Name Name
	X    Expr
}

// Upsert is UPSERT CONTACT 'id' [SET assignments].
type Upsert struct {
	ID  Expr     // a text literal or a parameter
	Set []Assign `ast:"optional"`
}

// Track is TRACK event FOR 'id' [AT instant] [ID 'id'] [(property = value, …)].
type Track struct {
	Event   Ident
	Contact Expr
	Time    Expr     `ast:"optional"` // nil: the statement's clock
	EventID Expr     `ast:"optional"` // nil: none
	Props   []Assign `ast:"optional"`
}

// DeleteContact is DELETE CONTACT 'id', … [NOW [SUPPRESS (attribute, …)]].
type DeleteContact struct {
	ID       Expr
	Now      bool
	Suppress *SuppressList `ast:"optional"`
	More     *IDList       `ast:"optional"` // the ids after the first
}

// IDList is ids of contacts.
type IDList struct{ IDs []Expr }

// IDs returns all ids of the statement.
func (s *DeleteContact) IDs() []Expr {
	if s.More == nil {
		return []Expr{s.ID}
	}
	return append([]Expr{s.ID}, s.More.IDs...)
}

// SuppressList is the attributes behind SUPPRESS, of which id may be one.
type SuppressList struct{ Attributes []Ident }

// Unsuppress is UNSUPPRESS (attribute = 'value', …).
type Unsuppress struct{ Values []Assign }

// DeleteContacts is DELETE FROM contacts WHERE condition [NOW [SUPPRESS (attribute, …)]].
type DeleteContacts struct {
	Base  *Ident `ast:"optional"` // of base.public.table
	Where Expr
	At    Span   // of the word contacts
	As    *Ident `ast:"optional"` // the alias of the table

	Using     *Source    `ast:"optional"` // the tables that are joined to it
	Returning *Returning `ast:"optional"`

	Now      bool
	Suppress *SuppressList `ast:"optional"`
}

// MergeContact is MERGE CONTACT 'id' INTO 'id'; each is a text literal or a parameter.
type MergeContact struct{ From, Into Expr }

// CopyFrom is COPY target FROM 'file', … ([*,] column = expression, …) [WHERE condition] [WITH (options)]
// [ON ERROR SKIP [REJECTS TO 'file']] [AGAIN]. Without a list every column of the file is mapped to the name it has, with * every
// one that the list does not mention.
type CopyFrom struct {
	Target    Ident // contacts, or an event type
	File      *Literal
	Star      bool
	Map       []Assign `ast:"optional"`
	By        *Name    `ast:"optional"` // of contact BY attribute = …: what is assigned to ContactField is no id, but a value of this attribute
	Options   []Option `ast:"optional"` // FileOptions, in lower case
	SkipBad   bool
	RejectsTo *Literal `ast:"optional"`
	Again     bool

	MoreFiles []*Literal `ast:"optional"` // after File; all are one load
	Where     Expr       `ast:"optional"` // over the columns of the file
}

// Files returns File and MoreFiles.
func (s *CopyFrom) Files() []*Literal { return append([]*Literal{s.File}, s.MoreFiles...) }

// ContactField returns the name to which the list assigns what says whose a row is.
func (s *CopyFrom) ContactField() string {
	if s.Target.Name == "contacts" {
		return "id"
	}
	return "contact"
}

// ContactAt returns the place of the assignment to ContactField in the list, or -1.
func (s *CopyFrom) ContactAt() int {
	return slices.IndexFunc(s.Map, func(a Assign) bool { return Dotted(a.Name.Parts) == s.ContactField() })
}

// CopyTo is COPY (SELECT …) TO 'file'.
type CopyTo struct {
	Query   *Select
	File    *Literal
	Options []Option `ast:"optional"` // ExportOptions, in lower case
}

// ShowKind is what SHOW lists.
type ShowKind uint8

// The kinds of SHOW.
const (
	ShowBases ShowKind = iota
	ShowAttributes
	ShowEvents
	ShowStorage
	ShowSegments
	ShowQueries
	ShowLists
	ShowObjects
	ShowLookups
	ShowWaterfalls
	ShowTriggers
	ShowTokens
	ShowUsers
	ShowGrants
	ShowNodes
	ShowGroups
	ShowSources
	ShowDefinitions
	ShowUsage
	ShowViews
)

var showText = [...]string{"BASES", "ATTRIBUTES", "EVENTS", "STORAGE", "SEGMENTS", "QUERIES", "LISTS", "OBJECTS", "LOOKUPS", "WATERFALLS", "TRIGGERS",
	"TOKENS", "USERS", "GRANTS", "NODES", "GROUPS", "SOURCES", "DEFINITIONS", "USAGE", "VIEWS"}

// String returns the kind as it is written.
func (k ShowKind) String() string { return showText[k] }

// Show is SHOW followed by a ShowKind.
type Show struct{ Kind ShowKind }

func (*Count) stmt()           {}
func (*Select) stmt()          {}
func (*CreateBase) stmt()      {}
func (*AlterBase) stmt()       {}
func (*Unsuppress) stmt()      {}
func (*MergeContact) stmt()    {}
func (*Use) stmt()             {}
func (*CreateAttribute) stmt() {}
func (*CreateEvent) stmt()     {}
func (*AlterEvent) stmt()      {}
func (*AlterAttribute) stmt()  {}
func (*Drop) stmt()            {}
func (*Rename) stmt()          {}
func (*Upsert) stmt()          {}
func (*Track) stmt()           {}
func (*DeleteContact) stmt()   {}
func (*CopyFrom) stmt()        {}
func (*CopyTo) stmt()          {}
func (*Show) stmt()            {}
func (*Update) stmt()          {}
func (*DeleteEvents) stmt()    {}
func (*DeleteContacts) stmt()  {}
func (*CreateSegment) stmt()   {}
func (*AlterSegment) stmt()    {}
func (*Explain) stmt()         {}
func (*Describe) stmt()        {}
func (*ShowContact) stmt()     {}
func (*ShowSegmentsOf) stmt()  {}
func (*Kill) stmt()            {}
