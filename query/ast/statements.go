package ast

import (
	"iter"
	"reflect"
)

// StmtKind is what a statement does, as metrics and logs name it.
type StmtKind uint8

// The kinds of statements.
const (
	StmtNone   StmtKind = iota // of a nil statement
	StmtCount                  // answers numbers of contacts
	StmtSelect                 // answers rows of contacts or events, or their groups
	StmtWrite                  // changes contacts, events, objects or rows of look-ups
	StmtDefine                 // changes anything else: a schema, a segment, access, the session
	StmtShow                   // answers what there is, or explains
	StmtWatch                  // answers until its caller ends it
)

// Repeat says whether a statement may be sent again when it is not known whether it took effect.
type Repeat uint8

// The answers to that. The zero value is the safe one.
const (
	RepeatNever   Repeat = iota
	RepeatFreely         // a second run doubles nothing
	RepeatWithKey        // it is one command of one group, which an idempotency key lets take effect once
)

// Traits are what server, client and shell must agree on about a statement.
type Traits struct {
	Kind StmtKind
	// Query statements are bound to a plan that the engine runs.
	Query bool
	// ReadOnly statements change nothing, not even a file, and end by themselves. They may read a follower.
	ReadOnly bool
	Repeat   Repeat
	// NeedsBase statements mean nothing without the schema of a base.
	NeedsBase bool
}

// Changes says whether the statement answers with a message about what it changed, and not with rows.
func (t Traits) Changes() bool { return t.Kind == StmtWrite || t.Kind == StmtDefine }

// The traits that statements have.
var (
	counts        = Traits{Kind: StmtCount, Query: true, ReadOnly: true, Repeat: RepeatFreely, NeedsBase: true}
	selects       = Traits{Kind: StmtSelect, Query: true, ReadOnly: true, Repeat: RepeatFreely, NeedsBase: true}
	exports       = Traits{Kind: StmtSelect, NeedsBase: true}
	watches       = Traits{Kind: StmtWatch, NeedsBase: true}
	shows         = Traits{Kind: StmtShow, ReadOnly: true, Repeat: RepeatFreely, NeedsBase: true}
	showsServer   = Traits{Kind: StmtShow, ReadOnly: true, Repeat: RepeatFreely}
	writes        = Traits{Kind: StmtWrite, NeedsBase: true}
	writesOnce    = Traits{Kind: StmtWrite, Repeat: RepeatWithKey, NeedsBase: true}
	merges        = Traits{Kind: StmtWrite, Repeat: RepeatFreely, NeedsBase: true}
	defines       = Traits{Kind: StmtDefine, NeedsBase: true}
	definesServer = Traits{Kind: StmtDefine}
)

// statementTable has a row for each statement: its name in JSON, its traits, and its expressions in the order of the text.
// The published schema of trees lists the statements in this order.
func statementTable() []row {
	return []row{
		of("count", counts, func(s *Count, e *expressions) { e.add(s.Where, s.AsOf) }),
		of("select", selects, func(s *Select, e *expressions) { e.query(s) }),
		of("update", writes, func(s *Update, e *expressions) { e.assigns(s.Set); e.endOfWrite(s.From, s.Where, s.Returning) }),
		of("delete_events", writes, func(s *DeleteEvents, e *expressions) { e.endOfWrite(s.Using, s.Where, s.Returning) }),
		of("create_segment", defines, func(s *CreateSegment, e *expressions) {
			e.add(s.Where)
			e.add(s.IDs...)
			e.files(s)
			e.assigns(s.Map)
			e.options(s.Options)
		}),
		of("alter_segment", defines, func(s *AlterSegment, e *expressions) { e.add(s.IDs...) }),
		of("explain", shows, func(s *Explain, e *expressions) { e.add(Expressions(s.Stmt)...) }),
		of("explain_contact", shows, func(s *ExplainContact, e *expressions) { e.add(s.ID, s.Where, s.AsOf) }),
		of[*Describe]("describe", shows, nil),
		of("show_contact", shows, func(s *ShowContact, e *expressions) { e.add(s.ID, ifParam(s.Limit)) }),
		of("show_segments_of", shows, func(s *ShowSegmentsOf, e *expressions) { e.add(s.ID); e.add(s.IDs...) }),
		of("show_history", shows, func(s *ShowHistory, e *expressions) { e.add(ifParam(s.Limit)) }),
		of[*Kill]("kill", definesServer, nil),
		of("create_base", definesServer, func(s *CreateBase, e *expressions) { e.options(s.Options) }),
		of[*Use]("use", definesServer, nil),
		of("create_attribute", defines, func(s *CreateAttribute, e *expressions) { e.options(s.Options) }),
		of("create_event", defines, func(s *CreateEvent, e *expressions) { e.options(s.Options) }),
		of[*AlterEvent]("alter_event", defines, nil),
		of[*AlterAttribute]("alter_attribute", defines, nil),
		of[*Drop]("drop", defines, nil),
		of[*Rename]("rename", defines, nil),
		of("create_view", defines, func(s *CreateView, e *expressions) { e.query(s.Query) }),
		of[*DropView]("drop_view", defines, nil),
		of[*RenameView]("rename_view", defines, nil),
		of("upsert", writesOnce, func(s *Upsert, e *expressions) { e.add(s.ID); e.assigns(s.Set) }),
		of("track", writesOnce, func(s *Track, e *expressions) { e.add(s.Contact, s.Time, s.EventID); e.assigns(s.Props) }),
		of("delete_contact", writesOnce, func(s *DeleteContact, e *expressions) { e.add(s.IDs()...) }),
		of("copy_from", defines, func(s *CopyFrom, e *expressions) { e.files(s); e.assigns(s.Map); e.add(s.Where); e.options(s.Options) }),
		of("copy_to", exports, func(s *CopyTo, e *expressions) { e.query(s.Query); e.files(s) }),
		of[*Show]("show", shows, nil),
		of("create_object", defines, func(s *CreateObject, e *expressions) { e.options(s.Options) }),
		of("create_lookup", defines, func(s *CreateLookup, e *expressions) { e.affinity(s.Affinity) }),
		of("create_list", defines, func(s *CreateList, e *expressions) { e.add(s.Values...); e.files(s); e.assigns(s.Map) }),
		of[*AlterLookup]("alter_lookup", defines, nil),
		of("alter_list", defines, func(s *AlterList, e *expressions) { e.add(s.Values...) }),
		of("upsert_object", writesOnce, func(s *UpsertObject, e *expressions) { e.add(s.ID, s.Contact); e.assigns(s.Set) }),
		of("delete_object", writesOnce, func(s *DeleteObject, e *expressions) { e.add(s.ID, s.Contact) }),
		of("create_trigger", defines, func(s *CreateTrigger, e *expressions) { e.trigger(s) }),
		of("control_trigger", defines, func(s *ControlTrigger, e *expressions) { e.add(s.From, s.SkipBefore, s.Secret) }),
		of[*ShowParked]("show_parked", shows, nil),
		of("show_held", shows, func(s *ShowHeld, e *expressions) { e.add(s.Contact) }),
		of("upsert_lookup", writes, func(s *UpsertLookup, e *expressions) { e.add(s.Key); e.assigns(s.Set) }),
		of("delete_lookup", writes, func(s *DeleteLookup, e *expressions) { e.add(s.Key) }),
		of("create_waterfall", defines, func(s *CreateWaterfall, e *expressions) { e.parts(s.Parts); e.options(s.Options) }),
		of("overlap", counts, func(s *Overlap, e *expressions) { e.add(s.AsOf) }),
		of("watch", watches, func(s *Watch, e *expressions) { e.items(s.Items) }),
		of("create_principal", definesServer, func(s *CreatePrincipal, e *expressions) { e.add(s.Password) }),
		of("alter_principal", definesServer, func(s *AlterPrincipal, e *expressions) { e.add(s.Password) }),
		of[*DropPrincipal]("drop_principal", definesServer, nil),
		of[*Grant]("grant", definesServer, nil),
		of("show_audit", showsServer, func(s *ShowAudit, e *expressions) { e.add(ifParam(s.Limit)) }),
		of[*MarkPersonal]("mark_personal", defines, nil),
		of("alter_base", defines, func(s *AlterBase, e *expressions) { e.options(s.Options) }),
		of("merge_contact", merges, func(s *MergeContact, e *expressions) { e.add(s.From, s.Into) }),
		of("funnel", selects, func(s *Funnel, e *expressions) { e.funnel(s) }),
		of("affinity", selects, func(s *Affinity, e *expressions) { e.affinity(s) }),
		of("delete_contacts", writes, func(s *DeleteContacts, e *expressions) { e.endOfWrite(s.Using, s.Where, s.Returning) }),
		of("create_source", defines, func(s *CreateSource, e *expressions) {
			e.add(s.URL)
			e.assigns(s.Map)
			e.add(s.Where)
			e.settings(s.Settings)
		}),
		of[*ControlSource]("control_source", defines, nil),
		of[*ShowSourceParked]("show_source_parked", shows, nil),
		of("unsuppress", defines, func(s *Unsuppress, e *expressions) { e.assigns(s.Values) }),
		of("alter_trigger", defines, func(s *AlterTrigger, e *expressions) { e.alterTrigger(s) }),
		of("test_trigger", exports, func(s *TestTrigger, e *expressions) { e.testTrigger(s) }),
		of("create_channel", defines, func(s *CreateChannel, e *expressions) { e.add(s.Consent); e.trigger(s.Trigger()) }),
		of("alter_channel", defines, func(s *AlterChannel, e *expressions) { e.add(s.Consent); e.alterTrigger(s.Trigger()) }),
		of[*DropChannel]("drop_channel", defines, nil),
		of("show_channels", shows, func(s *ShowChannels, e *expressions) { e.add(s.Contact) }),
		of[*ShowRefusals]("show_refusals", shows, nil),
		of("subscription", merges, func(s *Subscription, e *expressions) { e.subscription(s) }),
		of("create_value", defines, func(s *CreateValue, e *expressions) { e.add(s.X); e.options(s.Options) }),
		of("track_contacts", writes, func(s *TrackContacts, e *expressions) { e.add(s.Where, s.EventID); e.assigns(s.Props) }),
		of("alter_options", defines, func(s *AlterOptions, e *expressions) { e.options(s.Options) }),
		of[*ShowVersions]("show_versions", shows, nil),
		of[*DropVersions]("drop_versions", defines, nil),
		of("insert", writes, func(s *Insert, e *expressions) { e.insert(s) }),
		of("create_campaign", defines, func(s *CreateCampaign, e *expressions) { e.campaign(s.Audience, s.Options) }),
		of("alter_campaign", defines, func(s *AlterCampaign, e *expressions) { e.campaign(s.Audience, s.Set, s.Options) }),
		of("send_campaign", defines, func(s *SendCampaign, e *expressions) { e.campaign(nil, s.Options) }),
		of[*ControlCampaign]("control_campaign", defines, nil),
		of[*ShowCampaigns]("show_campaigns", shows, nil),
		of[*ShowEventRoles]("show_event_roles", shows, nil),
		of("report", shows, func(s *Report, e *expressions) { e.campaign(nil, s.Options) }),
		of("report_lift", shows, func(s *ReportLift, e *expressions) { e.campaign(nil, s.Options) }),
	}
}

type row struct {
	name   string
	typ    reflect.Type // the pointer
	traits Traits
	gather func(Stmt, *expressions) // nil if the statement has no expressions
}

func of[S Stmt](name string, traits Traits, gather func(S, *expressions)) row {
	r := row{name: name, typ: reflect.TypeFor[S](), traits: traits}
	if gather != nil {
		r.gather = func(s Stmt, e *expressions) { gather(s.(S), e) }
	}
	return r
}

// rows is filled by init, because the row of EXPLAIN looks up the row of its statement.
var rows = map[reflect.Type]row{}

func init() {
	for _, r := range statementTable() {
		rows[r.typ] = r
	}
}

func rowOf(s Stmt) row { return rows[reflect.TypeOf(s)] }

// Statements yields an empty statement of each type, with the name of the type in JSON.
func Statements() iter.Seq2[string, Stmt] {
	return func(yield func(string, Stmt) bool) {
		for _, r := range statementTable() {
			if !yield(r.name, reflect.New(r.typ.Elem()).Interface().(Stmt)) {
				return
			}
		}
	}
}

// TraitsOf returns the traits of a statement. Those of nil are zero, and promise nothing.
func TraitsOf(s Stmt) Traits {
	if send, ok := s.(*SendCampaign); ok && send.DryRun() {
		return shows
	}
	t := rowOf(s).traits
	t.NeedsBase = t.NeedsBase && !aboutServer(s)
	return t
}

// aboutServer tells the forms of SHOW, DROP and RENAME that name nothing within a base.
func aboutServer(s Stmt) bool {
	switch s := s.(type) {
	case *Drop:
		return s.Kind == KindBase
	case *Rename:
		return s.Kind == KindBase
	case *Show:
		switch s.Kind {
		case ShowBases, ShowStorage, ShowUsage, ShowQueries, ShowTokens, ShowUsers, ShowGrants, ShowNodes, ShowGroups:
			return true
		}
	}
	return false
}
