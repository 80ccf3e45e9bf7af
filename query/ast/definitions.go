package ast

// The options that describe a definition.
const (
	OptionDescription = "description"  // of a segment or a waterfall
	OptionLabels      = "labels"       // of a segment or a waterfall
	OptionDisplayName = "display_name" // of an attribute, an event type, a type of objects or a property
	OptionInferred    = "inferred"     // the type of an attribute or a property widens when a value needs it
	OptionHistory     = "history"      // for how long the changes of an attribute are kept, or none
)

// The options by which an event type declares what its events mean.
const (
	OptionRole       = "role"
	OptionRoleBy     = "role_by"
	OptionCampaignBy = "campaign_by"
	OptionAmountBy   = "amount_by"
	OptionIgnoreIf   = "ignore_if"
	OptionPassive    = "passive"
)

// RoleOptions are all of these.
var RoleOptions = []string{OptionRole, OptionRoleBy, OptionCampaignBy, OptionAmountBy, OptionIgnoreIf, OptionPassive}

// The options by which an event type says what a constant of a COPY, or a folder's name, means. Their Lists have names of properties
// as texts.
const (
	OptionBatchLabels = "batch_labels"
	OptionSources     = "sources"
)

// ListsProperties says whether the value of an option is a list of properties.
func ListsProperties(option string) bool {
	return option == OptionKey || option == OptionBatchLabels || option == OptionSources
}

// The options of [AlterOptions], by what it names. CREATE takes them too.
var (
	DescriptionOptions = []string{OptionDescription, OptionLabels} // a segment or a waterfall
	LookupOptions      = []string{OptionInferred}
	AttributeOptions   = []string{OptionDisplayName, OptionInferred, OptionHistory}                                                   // an attribute or a property
	EventOptions       = append([]string{OptionDisplayName, OptionRows, OptionKey, OptionBatchLabels, OptionSources}, RoleOptions...) // an event type or a type of objects
)

// ValueOptions are the options of CREATE ATTRIBUTE … AS.
var ValueOptions = []string{OptionDryRun, OptionTriggers, OptionDisplayName}

// TakesParameter says whether an option of a segment, an attribute or an event type may have a parameter as its value. The others
// decide which roles a statement needs, or are read by the client.
func TakesParameter(option string) bool {
	switch option {
	case OptionIfVersion, OptionDescription, OptionLabels, OptionDisplayName:
		return true
	}
	return false
}

// OptionList is the value of an option that takes several: (value, …). Each is a text literal or a parameter.
type OptionList struct {
	Values []Expr `ast:"optional"`
}

// AlterOptions is ALTER ATTRIBUTE | SEGMENT | WATERFALL name WITH (options), or ALTER EVENT | OBJECT name [property] WITH (options).
type AlterOptions struct {
	Kind     ObjectKind
	Name     Ident
	Property *Ident `ast:"optional"`
	Options  []Option
}

// ShowVersions is SHOW VERSIONS OF SEGMENT | WATERFALL name.
type ShowVersions struct {
	Kind ObjectKind
	Name Ident
}

// DropVersions is DROP VERSIONS OF SEGMENT | WATERFALL name. It drops the earlier ones.
type DropVersions struct {
	Kind ObjectKind
	Name Ident
}

func (*AlterOptions) stmt() {}
func (*ShowVersions) stmt() {}
func (*DropVersions) stmt() {}

func (e *expressions) options(options []Option) {
	for _, o := range options {
		e.add(o.Param, o.X)
		if o.List != nil {
			e.add(o.List.Values...)
		}
	}
}
