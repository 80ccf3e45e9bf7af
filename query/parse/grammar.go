package parse

import (
	"sync"

	"github.com/alecthomas/participle/v2"

	"github.com/musterdb/muster/query/ast"
)

// The statements, one production each. The tags are the grammar; hooks read values and names, and run the productions of conditions.
// Every production begins with the words by which dispatch has chosen it, and never goes back on a token that it
// has taken. No production contains itself. A hook that runs one, as for a subselect, counts a level of nesting first.

type createBaseStmt struct {
	If      ifNotExistsHook `parser:"'CREATE' 'BASE' @@"`
	Name    baseName        `parser:"@@"`
	Options *optionsHook    `parser:"( 'WITH' '(' @@ ')' )?"`
}

type alterBaseStmt struct {
	Name    baseName    `parser:"'ALTER' 'BASE' @@"`
	Options optionsHook `parser:"'WITH' '(' @@ ')'"`
}

type useStmt struct {
	Base baseName `parser:"'USE' @@"`
}

type createAttributeStmt struct {
	If       ifNotExistsHook      `parser:"'CREATE' 'ATTRIBUTE' @@"`
	Name     attributeName        `parser:"@@"`
	Type     typeHook             `parser:"@@"`
	Personal bool                 `parser:"@'PERSONAL'?"`
	Options  attributeOptionsHook `parser:"( 'WITH' @@ )?"`
}

type createEventStmt struct {
	If      ifNotExistsHook  `parser:"'CREATE' 'EVENT' @@"`
	Name    eventName        `parser:"@@"`
	Fields  *fieldsHook      `parser:"( '(' ( ')' | @@ ')' ) )?"`
	ID      *propertyName    `parser:"( 'ID' @@ )?"`
	Keep    *durationHook    `parser:"( 'KEEP' @@ )?"`
	Options eventOptionsHook `parser:"( 'WITH' @@ )?"`
}

type alterEventStmt struct {
	Kind    string                `parser:"'ALTER' @( 'EVENT' | 'OBJECT' )"`
	Name    eventName             `parser:"@@"`
	Add     *fieldsHook           `parser:"( 'ADD' '(' @@ ')'"`
	DropID  dropIDHook            `parser:"| @@"`
	Drop    *propertyName         `parser:"| 'DROP' @@"`
	ID      eventIDHook           `parser:"| @@"`
	Options eventOptionsHook      `parser:"| (?= 'WITH' (?! Ident ) ) 'WITH' @@"`
	Keep    *durationHook         `parser:"| (?= 'KEEP' (?! 'TYPE' | 'WITH' ) ) 'KEEP' @@"`
	Effects definitionOptionsHook `parser:"( 'WITH' @@ )?"`
	Rename  *renameClause         `parser:"| @@"`
	Type    *retypeStmt           `parser:"| @@ )"`
}

type renameClause struct {
	Column propertyName `parser:"'RENAME' @@"`
	To     anyName      `parser:"'TO' @@"`
}

type retypeStmt struct {
	Name    propertyName         `parser:"@@"`
	Type    typeHook             `parser:"( 'TYPE' @@"`
	ToNull  bool                 `parser:"@( 'ON' 'ERROR' 'NULL' )?"`
	Options attributeOptionsHook `parser:"| 'WITH' @@ )"`
}

type alterAttributeStmt struct {
	Name    attributeName        `parser:"'ALTER' 'ATTRIBUTE' @@"`
	Type    typeHook             `parser:"( 'TYPE' @@"`
	ToNull  bool                 `parser:"@( 'ON' 'ERROR' 'NULL' )?"`
	Options attributeOptionsHook `parser:"| 'WITH' @@"`
	Mark    bool                 `parser:"| @'PERSONAL'"`
	Unmark  bool                 `parser:"| @'NOT' 'PERSONAL' )"`
}

type dropStmt struct {
	Kind string       `parser:"'DROP' @( 'BASE' | 'ATTRIBUTE' | 'EVENT' | 'SEGMENT' | 'OBJECT' | 'LOOKUP' | 'LIST' | 'WATERFALL' )"`
	If   ifExistsHook `parser:"@@"`
	Name anyName      `parser:"@@"`
	Now  bool         `parser:"@'NOW'?"`
}

type renameStmt struct {
	Kind string  `parser:"'RENAME' @( 'BASE' | 'ATTRIBUTE' | 'EVENT' | 'SEGMENT' | 'OBJECT' | 'LOOKUP' | 'LIST' | 'WATERFALL' )"`
	Name anyName `parser:"@@"`
	To   anyName `parser:"'TO' @@"`
}

type upsertStmt struct {
	ID  keyHook      `parser:"'UPSERT' 'CONTACT' @@"`
	Set *assignsHook `parser:"( 'SET' @@ )?"`
}

type trackStmt struct {
	Event   eventName    `parser:"'TRACK' @@"`
	Contact keyHook      `parser:"'FOR' @@"`
	Time    *sumHook     `parser:"( 'AT' @@ )?"`
	EventID *keyHook     `parser:"( 'ID' @@ )?"`
	Props   *assignsHook `parser:"( '(' ( ')' | @@ ')' ) )?"`
}

type deleteContactStmt struct {
	ID       keyHook         `parser:"'DELETE' 'CONTACT' @@"`
	More     []keyHook       `parser:"( ',' @@ )*"`
	Now      bool            `parser:"( @'NOW'"`
	Suppress *suppressedHook `parser:"( 'SUPPRESS' '(' @@ ')' )? )?"`
}

type unsuppressStmt struct {
	Values assignsHook `parser:"'UNSUPPRESS' '(' @@ ')'"`
}

type mergeContactStmt struct {
	From keyHook `parser:"'MERGE' 'CONTACT' @@"`
	Into keyHook `parser:"'INTO' @@"`
}

type copyFromStmt struct {
	Target  tableName        `parser:"'COPY' @@"`
	File    fileHook         `parser:"'FROM' @@"`
	More    []fileHook       `parser:"( ',' @@ )*"`
	Map     *mappingHook     `parser:"( '(' @@ ')' )?"`
	Where   *needHook        `parser:"( 'WHERE' @@ )?"`
	Options *fileOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
	Skip    bool             `parser:"( 'ON' 'ERROR' @'SKIP'"`
	Rejects *fileHook        `parser:"( 'REJECTS' 'TO' @@ )? )?"`
	Again   bool             `parser:"@'AGAIN'?"`
}

// grammar is the whole of it; it is built once and never run from its root, since dispatch knows the
// production by the first two words and says more when there is none.
type grammar struct {
	Explain         *explainStmt         `parser:"  @@"`
	Count           *countStmt           `parser:"| @@"`
	Select          *selectStmt          `parser:"| @@"`
	CreateBase      *createBaseStmt      `parser:"| @@"`
	AlterBase       *alterBaseStmt       `parser:"| @@"`
	Use             *useStmt             `parser:"| @@"`
	CreateAttribute *createAttributeStmt `parser:"| @@"`
	CreateValue     *createValueStmt     `parser:"| @@"`
	CreateEvent     *createEventStmt     `parser:"| @@"`
	AlterEvent      *alterEventStmt      `parser:"| @@"`
	AlterAttribute  *alterAttributeStmt  `parser:"| @@"`
	Drop            *dropStmt            `parser:"| @@"`
	Rename          *renameStmt          `parser:"| @@"`
	Upsert          *upsertStmt          `parser:"| @@"`
	Track           *trackStmt           `parser:"| @@"`
	Insert          *insertStmt          `parser:"| @@"`
	TrackContacts   *trackContactsStmt   `parser:"| @@"`
	DeleteContact   *deleteContactStmt   `parser:"| @@"`
	Unsuppress      *unsuppressStmt      `parser:"| @@"`
	MergeContact    *mergeContactStmt    `parser:"| @@"`
	CopyFrom        *copyFromStmt        `parser:"| @@"`
	CopyTo          *copyToStmt          `parser:"| @@"`
	Show            *showStmt            `parser:"| @@"`
	ShowSegments    *showSegmentsStmt    `parser:"| @@"`
	ShowContact     *showContactStmt     `parser:"| @@"`
	ShowHistory     *showHistoryStmt     `parser:"| @@"`
	Describe        *describeStmt        `parser:"| @@"`
	Kill            *killStmt            `parser:"| @@"`
	Update          *updateStmt          `parser:"| @@"`
	DeleteEvents    *deleteEventsStmt    `parser:"| @@"`
	CreateSegment   *createSegmentStmt   `parser:"| @@"`
	AlterSegment    *alterSegmentStmt    `parser:"| @@"`
	CreateWaterfall *createWaterfallStmt `parser:"| @@"`
	AlterWaterfall  *alterWaterfallStmt  `parser:"| @@"`
	CreateView      *createViewStmt      `parser:"| @@"`
	DropView        *dropViewStmt        `parser:"| @@"`
	RenameView      *renameViewStmt      `parser:"| @@"`
	AlterView       *alterViewStmt       `parser:"| @@"`
	Versions        *versionsStmt        `parser:"| @@"`
	Overlap         *overlapStmt         `parser:"| @@"`
	Funnel          *funnelStmt          `parser:"| @@"`
	Affinity        *affinityStmt        `parser:"| @@"`
	Watch           *watchStmt           `parser:"| @@"`
	WatchSegments   *watchSegmentsStmt   `parser:"| @@"`
	WatchChanges    *watchChangesStmt    `parser:"| @@"`
	CreateObject    *createObjectStmt    `parser:"| @@"`
	CreateLookup    *createLookupStmt    `parser:"| @@"`
	CreateList      *createListStmt      `parser:"| @@"`
	AlterList       *alterListStmt       `parser:"| @@"`
	AlterLookup     *alterLookupStmt     `parser:"| @@"`
	UpsertObject    *upsertObjectStmt    `parser:"| @@"`
	UpsertLookup    *upsertLookupStmt    `parser:"| @@"`
	DeleteObject    *deleteObjectStmt    `parser:"| @@"`
	DeleteLookup    *deleteLookupStmt    `parser:"| @@"`
	CreateTrigger   *createTriggerStmt   `parser:"| @@"`
	AlterTrigger    *alterTriggerStmt    `parser:"| @@"`
	TestTrigger     *testTriggerStmt     `parser:"| @@"`
	CreateChannel   *createChannelStmt   `parser:"| @@"`
	AlterChannel    *alterChannelStmt    `parser:"| @@"`
	DropChannel     *dropChannelStmt     `parser:"| @@"`
	ShowChannels    *showChannelsStmt    `parser:"| @@"`
	ShowRefusals    *showRefusalsStmt    `parser:"| @@"`
	Subscription    *subscriptionStmt    `parser:"| @@"`
	StopTrigger     *stopTriggerStmt     `parser:"| @@"`
	ResumeTrigger   *resumeTriggerStmt   `parser:"| @@"`
	RotateSecret    *rotateSecretStmt    `parser:"| @@"`
	Parked          *parkedStmt          `parser:"| @@"`
	ShowHeld        *showHeldStmt        `parser:"| @@"`
	CreateCampaign  *createCampaignStmt  `parser:"| @@"`
	AlterCampaign   *alterCampaignStmt   `parser:"| @@"`
	SendCampaign    *sendCampaignStmt    `parser:"| @@"`
	ControlCampaign *controlCampaignStmt `parser:"| @@"`
	DropCampaign    *dropCampaignStmt    `parser:"| @@"`
	ShowCampaigns   *showCampaignsStmt   `parser:"| @@"`
	ShowCampaign    *showCampaignStmt    `parser:"| @@"`
	ShowEventRoles  *showEventRolesStmt  `parser:"| @@"`
	Report          *reportStmt          `parser:"| @@"`
	ReportLift      *reportLiftStmt      `parser:"| @@"`
	CreatePrincipal *createPrincipalStmt `parser:"| @@"`
	AlterPrincipal  *alterPrincipalStmt  `parser:"| @@"`
	DropPrincipal   *dropPrincipalStmt   `parser:"| @@"`
	Grant           *grantStmt           `parser:"| @@"`
	Revoke          *revokeStmt          `parser:"| @@"`
	ShowAudit       *showAuditStmt       `parser:"| @@"`
	ExplainContact  *explainContactStmt  `parser:"| @@"`
	CreateSource    *createSourceStmt    `parser:"| @@"`
	StopSource      *stopSourceStmt      `parser:"| @@"`
	ResumeSource    *resumeSourceStmt    `parser:"| @@"`
	RotateKey       *rotateKeyStmt       `parser:"| @@"`
	SourceParked    *sourceParkedStmt    `parser:"| @@"`
}

// newParser builds that of a production. The whole grammar would take longer than the rest of a start, so each waits for its first use.
func newParser[P any]() *participle.Parser[P] {
	return participle.MustBuild[P](participle.Lexer(definition{}), participle.CaseInsensitive("Ident"), participle.UseLookahead(0))
}

// noder is a production that knows its node.
type noder[P any] interface {
	*P
	node() (ast.Stmt, error)
}

// production returns the parser of one statement.
func production[P any, N noder[P]]() func(*parser) (ast.Stmt, error) {
	read := reader[P]()
	return func(p *parser) (ast.Stmt, error) {
		v, err := read(p)
		if err != nil {
			return nil, err
		}
		return N(v).node()
	}
}

// reader returns what runs a production from where a parser stands.
func reader[P any]() func(*parser) (*P, error) {
	built := sync.OnceValue(newParser[P])
	return func(p *parser) (*P, error) { return runProduction(p, built()) }
}
