package ast

// The options of the statements about campaigns, in lower case.
var (
	CampaignOptions = []string{
		"channel", "fallback", "fallback_after", "variant", "split", "holdout", "at", "zone", "next_day", "best_hour", "batches", "batch_gap",
		"fields", "expires", "description", "record", "rate", "batch", "retry", "body", "fallback_body",
	}
	SendOptions   = []string{OptionDryRun, OptionIfVersion, "if_recipients", "tolerance"}
	ReportOptions = []string{"within", "since", "before", "goal", "attribution", "conditions"}
	LiftOptions   = []string{"targeted", "targeted_bought", "held_out", "held_out_bought", "running"}
)

// CampaignOption is name [= value] in a statement about campaigns. One without any value is TRUE.
type CampaignOption struct {
	Name   Ident
	X      Expr     `ast:"optional"`
	Per    *Literal `ast:"optional"` // of rate, beside X
	Items  []Item   `ast:"optional"` // of fields
	Shares []Assign `ast:"optional"` // of split
}

// CreateCampaign is CREATE [OR REPLACE] CAMPAIGN name FOR condition [WITH (options)].
type CreateCampaign struct {
	Name        Ident
	Replace     bool
	IfNotExists bool
	Audience    Expr
	Options     []CampaignOption `ast:"optional"`
}

// AlterCampaign is ALTER CAMPAIGN name [FOR condition] [UNSET (option, …)] [SET (options)] [WITH (if_version = n)].
type AlterCampaign struct {
	Name     Ident
	Audience Expr             `ast:"optional"`
	Unset    []Ident          `ast:"optional"`
	Set      []CampaignOption `ast:"optional"`
	Options  []CampaignOption `ast:"optional"`
}

// SendCampaign is SEND CAMPAIGN name [WITH (options)].
type SendCampaign struct {
	Name    Ident
	Options []CampaignOption `ast:"optional"`
}

// DryRun says whether the statement only counts. Anything but dry_run = FALSE asks for that, so no mistake sends mail.
func (s *SendCampaign) DryRun() bool {
	for _, o := range s.Options {
		value, isLiteral := o.X.(*Literal)
		if o.Name.Name == OptionDryRun && (!isLiteral || value.Text != "FALSE") {
			return true
		}
	}
	return false
}

// CampaignAction is what ControlCampaign does.
type CampaignAction uint8

// The actions.
const (
	PauseCampaign CampaignAction = iota
	ResumeCampaign
	CancelCampaign
	DropCampaign
)

// CampaignVerbs has the first word of each CampaignAction.
var CampaignVerbs = []string{"PAUSE", "RESUME", "CANCEL", "DROP"}

// ControlCampaign is PAUSE | RESUME | CANCEL | DROP CAMPAIGN name.
type ControlCampaign struct {
	Action   CampaignAction
	Name     Ident
	IfExists bool // of DropCampaign
}

// ShowCampaigns is SHOW CAMPAIGNS, or SHOW CAMPAIGN name.
type ShowCampaigns struct {
	Name *Ident `ast:"optional"`
}

// ShowEventRoles is SHOW EVENT ROLES.
type ShowEventRoles struct{}

// ReportSplit is what follows BY in a REPORT, unless that names segments.
type ReportSplit uint8

// The splits.
const (
	NoSplit ReportSplit = iota
	ByVariant
	ByChannel
	ByStep
)

// ReportSplits has the word of each ReportSplit.
var ReportSplits = []string{"", "VARIANT", "CHANNEL", "STEP"}

// Report is REPORT CAMPAIGN name | TRIGGER name | CAMPAIGNS [BY …] [WITH (options)].
type Report struct {
	Campaign  *Ident `ast:"optional"`
	Trigger   *Ident `ast:"optional"`
	By        ReportSplit
	Waterfall *Ident           `ast:"optional"`
	Segments  []SegmentName    `ast:"optional"`
	Options   []CampaignOption `ast:"optional"`
}

// ReportLift is REPORT LIFT WITH (options).
type ReportLift struct{ Options []CampaignOption }

func (*CreateCampaign) stmt()  {}
func (*AlterCampaign) stmt()   {}
func (*SendCampaign) stmt()    {}
func (*ControlCampaign) stmt() {}
func (*ShowCampaigns) stmt()   {}
func (*ShowEventRoles) stmt()  {}
func (*Report) stmt()          {}
func (*ReportLift) stmt()      {}

func (e *expressions) campaign(audience Expr, lists ...[]CampaignOption) {
	e.add(audience)
	for _, options := range lists {
		for _, o := range options {
			e.add(o.X)
			e.items(o.Items)
			e.assigns(o.Shares)
		}
	}
}
